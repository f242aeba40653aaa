using System.CommandLine;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas list</c>.</summary>
internal sealed class ListSubjectsTool(SchemasTool parent) : SchemasSubtool(parent)
{
    internal override string Name => "list";

    internal override string Summary => "Lists the subjects, or the versions of one subject.";

    internal override string[] Examples => ["--url http://localhost:9080", "--url http://localhost:9080 --subject orders-value"];

    internal override IEnumerable<Option> Options => [Subject, Deleted];

    private Option<bool> Deleted { get; } = Flags.Switch("--deleted", "Includes what is soft-deleted.");

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string query = run.Has(Deleted) ? "?deleted=true" : "";
        Listing listing;
        if (SubjectOf(run) is { } subject)
        {
            listing = new($"Versions of {subject}", "Version", "Id", "Type");
            string path = $"/subjects/{RegistryClient.Escape(subject)}/versions{query}";
            foreach (int version in await registry.SendAsync("GET", path, null, static json => json.AsArray().GetValues<int>().ToArray(), run.Cancellation)
                .ConfigureAwait(false))
            {
                RemoteVersion found = await registry.GetVersionAsync(subject, version, run.Has(Deleted), run.Cancellation).ConfigureAwait(false);
                listing.Add(version, found.Id, found.Source.TypeName);
            }
        }
        else
        {
            listing = new("Subjects", "Subject");
            var names = await registry.SendAsync("GET", "/subjects" + query, null, static json => json.AsArray().GetValues<string>().ToList(), run.Cancellation)
                .ConfigureAwait(false);
            names.Sort(StringComparer.Ordinal);
            names.ForEach(name => listing.Add(name));
        }

        run.Results.Show(listing, writer => listing.Rows.ToList().ForEach(row => writer.WriteLine(string.Join('\t', row))));
        return 0;
    }
}
