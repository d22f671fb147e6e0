// SPDX-License-Identifier: Apache-2.0
import js from "@eslint/js";
import ts from "typescript-eslint";

export default ts.config(js.configs.recommended, ...ts.configs.strictTypeChecked, {
  languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
  rules: {
    "max-len": ["error", { code: 100, ignoreUrls: true }],
    "max-lines-per-function": ["error", { max: 70, skipBlankLines: true, skipComments: true }],
    "no-restricted-syntax": ["error", {
      selector: "JSXAttribute[name.name='style'] > * > ObjectExpression > " +
        "Property[key.name=/^(width|height|left|right|top|bottom)$/]" +
        ":not([value.type=/Call|Template/])",
      message: "Browsers ignore a length without a unit; use px().",
    }],
    // Who asks for an answer says what it is.
    "@typescript-eslint/no-unnecessary-type-parameters": "off",
    "@typescript-eslint/restrict-template-expressions": ["error", { allowNumber: true }],
  },
});
