// SPDX-License-Identifier: Apache-2.0
// Checks types and lint: node check.mjs. Both need the types of the whole program, so they share
// one; running tsc and eslint separately would compute them twice.
import { ESLint } from "eslint";
import ts from "typescript";

const host = { ...ts.sys, getCanonicalFileName: (name) => name, getNewLine: () => "\n" };
const config = ts.getParsedCommandLineOfConfigFile("tsconfig.json", {}, host);
const program = ts.createProgram({ rootNames: config.fileNames, options: config.options,
  configFileParsingDiagnostics: config.errors, host: ts.createCompilerHost(config.options, true) });
const typeErrors = ts.formatDiagnostics(ts.getPreEmitDiagnostics(program), host);

const eslint = new ESLint({ overrideConfig: {
  languageOptions: { parserOptions: { projectService: false, programs: [program] } } } });
const lintErrors = await (await eslint.loadFormatter()).format(await eslint.lintFiles("src"));

process.stdout.write(typeErrors + lintErrors);
process.exitCode = typeErrors + lintErrors === "" ? 0 : 1;
