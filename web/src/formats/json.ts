// JSON.parse and JSON.stringify would round 64-bit identifiers, so these work on the text.

const deepestIndent = 32;

/** The same JSON, which may be cut short, with only those escapes that JSON requires. */
export const unescaped = (json: string) =>
    json.replace(/(?:\\(?:u[\da-fA-F]{4}|["\\/bfnrt])){1,4096}/g, (run) => JSON.stringify(JSON.parse(`"${run}"`)).slice(1, -1));

export function indent(json: string) {
    let depth = 0;
    const line = (step: number) => `\n${"  ".repeat(Math.min((depth += step), deepestIndent))}`;
    return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\}|\[\]|[{}[\],:]|\s+/g, (token) => {
        if (token === "{" || token === "[") return token + line(1);
        if (token === "}" || token === "]") return line(-1) + token;
        return token === "," ? token + line(0) : token === ":" ? ": " : token.trim();
    });
}
