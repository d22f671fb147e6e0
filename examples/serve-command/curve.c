/* SPDX-License-Identifier: Apache-2.0 */
/* curve.c – a model in C, without any library.
 *
 *   curve fit RATE TERMS   fits a polynomial to points and writes the file `weights`
 *   curve score            reads lines `ID,X` and prints `ID PREDICTION` for each */
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define TERMS_MAX 16
#define POINTS    96

static double value(const double *weights, long terms, double x)
{
    double y = 0;
    for (long i = terms - 1; i >= 0; i--) {
        y = y * x + weights[i];
    }
    return y;
}

/* A cubic with some noise, the same in every run. */
static void measure(double *x, double *y)
{
    unsigned noise = 1;
    for (int i = 0; i < POINTS; i++) {
        noise = noise * 1103515245 + 12345;
        x[i] = i / 48.0 - 1;
        y[i] = 2 * x[i] * x[i] * x[i] - x[i] + 0.5 + (noise >> 16) % 1000 / 5e3;
    }
}

static int fit(double rate, long terms)
{
    double weights[TERMS_MAX] = { 0 };
    double x[POINTS];
    double y[POINTS];
    measure(x, y);
    for (int epoch = 1; epoch <= 300; epoch++) {
        double loss = 0;
        for (int i = 0; i < POINTS; i++) {
            double off = value(weights, terms, x[i]) - y[i];
            double power = 1;
            loss += off * off / POINTS;
            for (long k = 0; k < terms; k++) {
                weights[k] -= rate * off * power;
                power *= x[i];
            }
        }
        if (epoch % 100 == 0) {
            printf("loss=%g step=%d\n", loss, epoch);
        }
    }
    FILE *file = fopen("weights", "w");
    if (file == NULL) {
        return 1;
    }
    for (long k = 0; k < terms; k++) {
        (void)fprintf(file, "%.17g\n", weights[k]);
    }
    return fclose(file) != 0;
}

/* `row` is "ID,X", up to `end`. */
static void predict(const double *weights, long terms, char *row, const char *end)
{
    char *x = memchr(row, ',', (size_t)(end - row));
    if (x == NULL) {
        return;
    }
    *x++ = '\0'; /* `row` is now the id */
    if (x == end) {
        printf("%s null\n", row); /* a missing value is an empty cell */
    } else {
        printf("%s %.9g\n", row, value(weights, terms, strtod(x, NULL)));
    }
}

/* The rows of a batch arrive together. Writing their predictions together instead of
 * line by line halves the cost. */
static int answer(const double *weights, long terms)
{
    static char rows[1 << 16];
    size_t len = 0;
    ssize_t n = 0;
    bool is_head = true; /* the names of the columns */
    (void)setvbuf(stdout, NULL, _IOFBF, sizeof(rows));
    while ((n = read(STDIN_FILENO, rows + len, sizeof(rows) - len)) > 0) {
        char *row = rows;
        len += (size_t)n;
        for (char *end; (end = memchr(row, '\n', len)) != NULL; row = end + 1) {
            if (!is_head) {
                predict(weights, terms, row, end);
            }
            is_head = false;
            len -= (size_t)(end + 1 - row);
        }
        memmove(rows, row, len);
        (void)fflush(stdout); /* somebody waits for it */
    }
    return 0;
}

static int score(void)
{
    char line[256];
    double weights[TERMS_MAX];
    long terms = 0;
    FILE *file = fopen("weights", "r");
    while (file != NULL && terms < TERMS_MAX
           && fgets(line, sizeof(line), file) != NULL) {
        weights[terms++] = strtod(line, NULL);
    }
    if (terms == 0) {
        (void)fprintf(stderr, "curve: no weights\n"); /* goes to the worker's log */
        return 1;
    }
    (void)fclose(file);
    return answer(weights, terms);
}

int main(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "score") == 0) {
        return score();
    }
    long terms = argc == 4 ? strtol(argv[3], NULL, 10) : 0;
    if (terms <= 0 || terms > TERMS_MAX || strcmp(argv[1], "fit") != 0) {
        (void)fprintf(stderr, "usage: curve fit RATE TERMS | curve score\n");
        return 2;
    }
    return fit(strtod(argv[2], NULL), terms);
}
