using System.CommandLine;
using System.Text.Json.Nodes;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas check</c>.</summary>
internal sealed class CheckSchemaTool(SchemasTool parent) : SchemasSubtool(parent)
{
    private readonly SchemaFileFlags _schema = new();

    internal override string Name => "check";

    internal override string Summary => "Checks a schema against a subject's compatibility level without registering it. Exits with 1 if it is incompatible.";

    internal override string[] Examples => ["--url http://localhost:9080 --subject orders-value --file order.avsc"];

    internal override IEnumerable<Option> Options => [Subject, .. _schema.All, Number];

    private Option<string?> Number { get; } = Flags.Text("--schema-version", "n", "Checks against this version only (default: as a registration would).");

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string subject = RequireSubject(run);
        string path = run.Has(Number) ? RegistryClient.VersionPath(subject, VersionOf(run, Number)) : $"/subjects/{RegistryClient.Escape(subject)}/versions";
        var (isCompatible, reasons) = await registry.SendAsync("POST", $"/compatibility{path}?verbose=true", _schema.Read(run).ToJson(), Read, run.Cancellation)
            .ConfigureAwait(false);
        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(new Listing("Check", "Subject", "Compatible", "Reasons").Add(subject, isCompatible, reasons), static _ => { });
        }
        else
        {
            run.Out.WriteLine(isCompatible ? $"The schema is compatible with {subject}." : $"The schema is not compatible with {subject}:");
            Array.ForEach(reasons, reason => run.Out.WriteLine($"  {reason}"));
        }

        return isCompatible ? 0 : ToolRunner.Failure;
    }

    private static (bool IsCompatible, string[] Reasons) Read(JsonNode json) =>
        ((bool)SchemaSource.Member(json, "is_compatible"), [.. json["messages"]?.AsArray().GetValues<string>() ?? []]);
}
