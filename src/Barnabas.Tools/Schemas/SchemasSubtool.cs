using System.CommandLine;
using System.Globalization;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary>A command of <see cref="SchemasTool"/>.</summary>
internal abstract class SchemasSubtool(SchemasTool parent) : Tool
{
    protected Option<string?> Subject { get; } = Flags.Text("--subject", "subject", "The subject, such as orders-value.");

    internal sealed override async Task<int> RunAsync(Invocation run)
    {
        // An empty subject, as from a variable that is not set, would turn the path into that of the global settings.
        if (run.Has(Subject) && string.IsNullOrWhiteSpace(run.Get(Subject)))
        {
            throw new UsageException("--subject is empty.");
        }

        return await parent.RunAsync(run, registry => RunAsync(run, registry)).ConfigureAwait(false);
    }

    /// <summary>The number that a flag gives; the latest version if it is missing.</summary>
    protected static int VersionOf(Invocation run, Option<string?> flag) => run.Get(flag) switch
    {
        null or "latest" or "-1" => RegistryClient.Latest,
        var text when int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) && number > 0 => number,
        var text => throw new UsageException($"{flag.Name} is '{text}'; it is latest, or a number from 1."),
    };

    protected abstract Task<int> RunAsync(Invocation run, RegistryClient registry);
}
