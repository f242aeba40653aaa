using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics create</c>.</summary>
internal sealed class CreateTopicVerb : Tool
{
    internal override string Name => "create";

    internal override string Summary => "Creates a topic.";

    internal override string[] Examples => ["orders -p 6 --set retention=7d"];

    internal override IEnumerable<Option> Options => [Partitions, Replicas, Settings, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [NewName];

    private Connection Connection { get; } = Connection.ForChanging();

    private Argument<string> NewName { get; } = Flags.Word("name", "Letters, digits, dots, - and _.");

    private Option<int?> Partitions { get; } = Flags.Number("--partitions", "n", "How many partitions (default: the cluster's).").Or("-p");

    private Option<int?> Replicas { get; } = Flags.Number("--replicas", "n", "How many copies of each (default: the cluster's).").Or("-r");

    private Option<string[]> Settings { get; } = Flags.Texts("--set", "key=value", "A setting, as 'topics set' takes it; may be repeated.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (Array.Find([Partitions, Replicas], flag => run.Get(flag) < 1) is { } wrong)
        {
            throw new UsageException($"{wrong.Name} is {run.Get(wrong)}; it is at least 1.");
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var topic = new NewTopic(run.Get(NewName), run.Get(Partitions), run.Get(Replicas) is { } copies ? short.CreateSaturating(copies) : null);
        if (run.Has(Settings))
        {
            // A trial tells the cluster's keys. If a policy refuses the topic without its settings, the broker judges them.
            var trial = await CreateAsync(new AlterationOptions { ValidateOnly = true }).ConfigureAwait(false);
            string[] keys = trial.IsSuccess ? [.. trial.Value.Configs?.Select(static entry => entry.Name) ?? []] : [];
            var own = TopicSettings.Parse(run.All(Settings), keys).Where(static pair => pair.Value is not null);
            topic = topic with { Configs = own.ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value!) };
        }

        CreatedTopic created = (await CreateAsync(null).ConfigureAwait(false)).EnsureSuccess();
        run.Results.Tell(created is { Partitions: { } partitions, ReplicationFactor: { } replicas }
            ? $"Created topic {topic.Name} with {Counted.Of(partitions, "partition")} and {Counted.Of(replicas, "replica")}."
            : $"Created topic {topic.Name}.");
        return 0;

        async Task<Outcome<CreatedTopic>> CreateAsync(AlterationOptions? options) =>
            (await admin.CreateTopicsAsync([topic], options, run.Cancellation).ConfigureAwait(false))[topic.Name];
    }
}
