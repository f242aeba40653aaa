using System.CommandLine;
using System.Text.Json.Nodes;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas delete</c>.</summary>
internal sealed class DeleteSubjectTool(SchemasTool parent) : SchemasSubtool(parent)
{
    internal override string Name => "delete";

    internal override string Summary => "Soft-deletes a subject or one of its versions. Records that were written with them stay readable.";

    internal override string[] Examples =>
        ["--url http://localhost:9080 --subject orders-value --schema-version 2", "--url http://localhost:9080 --subject orders-value --permanent"];

    internal override IEnumerable<Option> Options => [Subject, Number, Permanent, Confirmation.Yes];

    private Option<string?> Number { get; } = Flags.Text("--schema-version", "n", "Only this version, or latest (default: all).");

    private Option<bool> Permanent { get; } =
        Flags.Switch("--permanent", "Removes what was soft-deleted before. Records that were written with it can no longer be read.");

    private Confirmation Confirmation { get; } = new(parent.Connection);

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string subject = RequireSubject(run);
        string path = run.Has(Number) ? RegistryClient.VersionPath(subject, VersionOf(run, Number)) : $"/subjects/{RegistryClient.Escape(subject)}";
        bool isPermanent = run.Has(Permanent);
        if (isPermanent)
        {
            string what = run.Get(Number) is { } number ? $"version {number} of {subject}" : $"the subject {subject}";
            await Confirmation.RequireAsync(run, $"deletes {what} permanently, so that records with its schemas can no longer be read", Place)
                .ConfigureAwait(false);
        }

        int[] versions = await registry.SendAsync("DELETE", isPermanent ? path + "?permanent=true" : path, null, Read, run.Cancellation).ConfigureAwait(false);
        string done = isPermanent ? "Permanently deleted" : "Soft-deleted";
        run.Results.Show(
            new Listing("Deleted", "Subject", "Versions", "Permanent").Add(subject, versions, isPermanent),
            writer => writer.WriteLine($"{done} {Wording.Plural(versions.Length, "version")} {string.Join(", ", versions)} of {subject}."));
        return 0;
    }

    private static int[] Read(JsonNode json) => json is JsonArray array ? [.. array.GetValues<int>()] : [(int)json];
}
