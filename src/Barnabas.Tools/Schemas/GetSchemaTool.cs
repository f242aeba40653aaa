using System.CommandLine;
using System.Globalization;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas get</c>.</summary>
internal sealed class GetSchemaTool(SchemasTool parent) : SchemasSubtool(parent)
{
    internal override string Name => "get";

    internal override string Summary => "Prints a schema, by its subject or by its id.";

    internal override string[] Examples => ["--url http://localhost:9080 --subject orders-value --schema-version 2", "--url http://localhost:9080 --id 7"];

    internal override IEnumerable<Option> Options => [Subject, Number, Id];

    private Option<string?> Number { get; } = Flags.Text("--schema-version", "n", "The version of the subject (default: latest).");

    private Option<string?> Id { get; } = Flags.Text("--id", "id", "The id or the GUID of a schema.");

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        if ((SubjectOf(run) is null) != run.Has(Id))
        {
            throw new UsageException($"Exactly one of {Subject.Name}, {Id.Name} is needed.");
        }

        RemoteVersion? version = null;
        SchemaId id;
        SchemaSource source;
        if (run.Get(Id) is { } text)
        {
            run.Refuse(Id.Name, Number);
            id = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? new(number)
                : Guid.TryParse(text, out Guid guid) ? new(guid)
                : throw new UsageException($"--id is '{text}'; it is a number or a GUID.");
            source = (await registry.GetAsync(id, run.Cancellation).ConfigureAwait(false)).Source;
        }
        else
        {
            version = await registry.GetVersionAsync(RequireSubject(run), VersionOf(run, Number), run.Cancellation).ConfigureAwait(false);
            (id, source) = (new(version.Id), version.Source);
        }

        if (run.Results.Form != OutputForm.Json)
        {
            run.Out.WriteDocument(SchemaText.Readable(source));
            return 0;
        }

        Listing references = new("References", "Name", "Subject", "Version");
        foreach (var reference in source.References)
        {
            references.Add(reference.Name, reference.Subject, reference.Version);
        }

        Listing listing = new("Schema", "Subject", "Version", "Id", "Guid", "Type", "References", "Schema");
        listing.Add(
            version?.Subject, version?.Version, id.IsGuid
                ? null : id.Id, (id.IsGuid ? id.Guid : version?.Guid)?.ToString(), source.TypeName, references, source.Text);
        run.Results.Show(listing, static _ => { });
        return 0;
    }
}
