using System.CommandLine;
using System.Globalization;
using Barnabas.Schemas.Remote;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Schemas;

/// <summary>A command of <see cref="SchemasTool"/>.</summary>
internal abstract class SchemasSubtool(SchemasTool parent) : Tool
{
    internal sealed override IEnumerable<Argument> Arguments => [PlainSubject];

    protected Option<string?> Subject { get; } = Flags.Text("--subject", "subject", "The subject, such as orders-value.");

    /// <inheritdoc cref="SchemasTool.Place"/>
    protected string? Place => parent.Place;

    private Argument<string?> PlainSubject { get; } = new("subject")
    {
        Description = "The same as --subject.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    internal sealed override async Task<int> RunAsync(Invocation run)
    {
        if (run.Get(PlainSubject) is { } name)
        {
            // The parser takes an unknown flag for the subject.
            if (name.StartsWith('-'))
            {
                var flags = Options.Concat(parent.Options).Select(static flag => flag.Name);
                throw new UsageException($"There is no flag '{name}': {Suggestion.For(name, flags, $"for such a subject, use {Subject.Name}")}");
            }

            run.Refuse($"the subject '{name}'", Subject);
        }

        // An empty subject, as from a variable that is not set, would turn the path into that of the global settings.
        if (SubjectOf(run) is { } subject && string.IsNullOrWhiteSpace(subject))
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

    protected string? SubjectOf(Invocation run) => run.Get(PlainSubject) ?? run.Get(Subject);

    protected string RequireSubject(Invocation run) => run.Get(PlainSubject) ?? run.Require(Subject);

    protected abstract Task<int> RunAsync(Invocation run, RegistryClient registry);
}
