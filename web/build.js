// Writes the bundle that the broker embeds, or a copy of it into the directory given.
import { readFileSync, writeFileSync } from "node:fs";
import { build } from "esbuild";

const outdir = process.argv[2] ?? "../src/Barnabas.Console/Bundle";
await build({
    entryPoints: ["src/app.tsx", "src/style.css", "src/index.html", "src/icon.svg"],
    loader: { ".html": "copy", ".svg": "copy" },
    banner: { js: "// Generated from web/ by `npm run build`. The licenses of its libraries are in licenses.txt." },
    bundle: true,
    minify: true,
    target: "es2023",
    outdir,
});

const libraries = Object.keys(JSON.parse(readFileSync("package.json")).dependencies);
writeFileSync(`${outdir}/licenses.txt`, libraries.map((name) => `${name}\n\n${readFileSync(`node_modules/${name}/LICENSE`)}`).join("\n\n"));
