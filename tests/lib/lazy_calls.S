/* SPDX-License-Identifier: Apache-2.0 */
/* lazy_calls.S – a stub for each function of the libraries that are loaded on first use (x86-64).
 * A stub jumps through its struct lazy_function, which lazy_resolve.c completes. */

.macro lazy_library label, path
    .section .rodata
\label:
    .asciz "\path"
.endm

.macro lazy_function library, name
    .section .rodata
1:  .asciz "\name"
    .data
    .balign 8
2:  .quad first_call, \library, 1b
    .text
    .globl \name
    .hidden \name
    .type \name, @function
\name:
    lea 2b(%rip), %r11
    jmp *(%r11)
.endm

/* Keeps all registers that carry arguments; rax counts those of a variadic call. */
    .text
first_call:
.irp register, rdi, rsi, rdx, rcx, r8, r9, rax
    push %\register
.endr
    sub $128, %rsp
.irp n, 0, 1, 2, 3, 4, 5, 6, 7
    movups %xmm\n, 16 * \n(%rsp)
.endr
    mov %r11, %rdi
    call lazy_resolve
    mov %rax, %r11
.irp n, 0, 1, 2, 3, 4, 5, 6, 7
    movups 16 * \n(%rsp), %xmm\n
.endr
    add $128, %rsp
.irp register, rax, r9, r8, rcx, rdx, rsi, rdi
    pop %\register
.endr
    jmp *%r11

#include "lazy_functions.inc"

    .section .note.GNU-stack, "", @progbits
