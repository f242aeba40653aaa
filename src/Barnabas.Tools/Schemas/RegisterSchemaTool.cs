using System.CommandLine;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary><c>barnabas schemas register</c>.</summary>
internal sealed class RegisterSchemaTool(SchemasTool parent) : SchemasSubtool(parent)
{
    private readonly SchemaFileFlags _schema = new();

    internal override string Name => "register";

    internal override string Summary => "Adds a schema to a subject as its next version, unless the subject has it already.";

    internal override string[] Examples =>
    [
        "--url http://localhost:9080 --subject orders-value --file order.avsc",
        "--url http://localhost:9080 --subject orders-value --file order.proto --reference address.proto=address:1",
    ];

    internal override IEnumerable<Option> Options => [Subject, .. _schema.All, Normalize];

    private Option<bool> Normalize { get; } = Flags.Switch("--normalize", "Ignores orders without meaning when it compares the schema with existing ones.");

    protected override async Task<int> RunAsync(Invocation run, RegistryClient registry)
    {
        string subject = RequireSubject(run);
        SchemaSource source = _schema.Read(run);
        await registry.RegisterAsync(subject, source, run.Has(Normalize), run.Cancellation).ConfigureAwait(false);
        // Older registries respond with the id alone.
        RemoteVersion version = await registry.LookUpAsync(subject, source, run.Has(Normalize), run.Cancellation).ConfigureAwait(false);
        run.Results.Show(
            new Listing("Registered", "Subject", "Version", "Id", "Type").Add(subject, version.Version, version.Id, source.TypeName),
            writer => writer.WriteLine($"The {source.TypeName} schema is version {version.Version} of {subject}, with the id {version.Id}."));
        return 0;
    }
}
