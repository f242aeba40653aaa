using System.Collections.Immutable;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Barnabas.Samples.Tests.Compilation;

/// <summary>Compiles programs of a page or a file as the SDK would, against what this test project references. Thread-safe.</summary>
internal static class ProgramCompiler
{
    private const string ImplicitUsings = """
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        """;

    private static readonly CSharpParseOptions Parsing = new(LanguageVersion.Preview);

    /// <summary>The SDK also suppresses CS1701, which any library for an older .NET causes.</summary>
    private static readonly CSharpCompilationOptions Options = new(
        OutputKind.ConsoleApplication,
        nullableContextOptions: NullableContextOptions.Enable,
        specificDiagnosticOptions: [new("CS1701", ReportDiagnostic.Suppress)]);

    private static readonly ImmutableArray<MetadataReference> References =
        [.. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator).Select(static path => MetadataReference.CreateFromFile(path))];

    private static readonly SyntaxTree Usings = Parse(ImplicitUsings, "ImplicitUsings.cs");

    /// <summary>The assembly's bytes.</summary>
    /// <exception cref="InvalidDataException">It does not compile, or with warnings: the message has them.</exception>
    public static byte[] Compile(string name, params IEnumerable<(string File, string Source)> sources)
    {
        SyntaxTree[] trees = [Usings, .. sources.Select(static source => Parse(source.Source, source.File))];
        bool isProgram = trees.Any(static tree => tree.GetCompilationUnitRoot().Members.Any(static member => member is GlobalStatementSyntax));
        var compilation = CSharpCompilation.Create(name, trees, References, Options.WithOutputKind(isProgram ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary));
        using var assembly = new MemoryStream();
        var result = compilation.Emit(assembly);
        string[] complaints = [.. result.Diagnostics.Where(static diagnostic => diagnostic.Severity >= DiagnosticSeverity.Warning).Select(static diagnostic => diagnostic.ToString())];
        return result.Success && complaints.Length == 0 ? assembly.ToArray() : throw new InvalidDataException(string.Join('\n', complaints));
    }

    /// <summary>Directives of a file-based program (<c>#:project</c>) are the SDK's affair.</summary>
    private static SyntaxTree Parse(string source, string file) =>
        CSharpSyntaxTree.ParseText(source.Replace("#:", "//", StringComparison.Ordinal), Parsing, file, System.Text.Encoding.UTF8);
}
