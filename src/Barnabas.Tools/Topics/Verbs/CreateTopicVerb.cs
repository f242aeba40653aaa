using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics create</c>.</summary>
internal sealed class CreateTopicVerb : Tool
{
    internal override string Name => "create";

    internal override string Summary => "Creates a topic.";

    internal override string[] Examples => ["orders -p 6 --set retention=7d"];

    internal override IEnumerable<Option> Options => [Partitions, Replicas, Settings, IfNotExists, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [NewName];

    private Connection Connection { get; } = Connection.ForReporting();

    private Argument<string> NewName { get; } = Flags.Word("name", "Letters, digits, dots, - and _.");

    private Option<int?> Partitions { get; } = Flags.Number("--partitions", "n", "How many partitions (default: the cluster's).").Or("-p");

    private Option<int?> Replicas { get; } = Flags.Number("--replicas", "n", "How many copies of each (default: the cluster's).").Or("-r");

    private Option<string[]> Settings { get; } = Flags.Texts("--set", "key=value", "A setting, as 'topics set' takes it; may be repeated.");

    private Option<bool> IfNotExists { get; } = Flags.Switch("--if-not-exists", "Succeeds without a change if the topic exists.");

    internal override string RightsOf(Invocation run) => $"Create on the topic {run.Get(NewName)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (Array.Find([Partitions, Replicas], flag => run.Get(flag) < 1) is { } wrong)
        {
            throw new UsageException($"{wrong.Name} is {run.Get(wrong)}; it is at least 1.");
        }

        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var topic = new NewTopic(run.Get(NewName), run.Get(Partitions), run.Get(Replicas) is { } copies ? short.CreateSaturating(copies) : null);
        var own = TopicSettings.Parse(run.All(Settings))
            .Where(static pair => pair.Value is not null)
            .ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value!);
        var outcome = await CreateAsync(topic with { Configs = own }, null).ConfigureAwait(false);
        if (outcome.Error?.Code == ErrorCode.TopicAlreadyExists && run.Has(IfNotExists))
        {
            run.Report(topic.Name, "exists already, and was not changed");
            return 0;
        }

        if (outcome.Error is { Code: ErrorCode.InvalidConfig } refusal)
        {
            // A trial without the settings returns the cluster's keys.
            var trial = await CreateAsync(topic, new AlterationOptions { ValidateOnly = true }).ConfigureAwait(false);
            string[] keys = trial.IsSuccess ? [.. trial.Value.Configs?.Select(static entry => entry.Name) ?? []] : [];
            throw TopicSettings.Misspelling(refusal, own.Keys, keys) ?? (Exception)refusal;
        }

        CreatedTopic created = outcome.EnsureSuccess();
        run.Results.Tell(created is { Partitions: { } partitions, ReplicationFactor: { } replicas }
            ? $"Created topic {topic.Name} with {Wording.Count(partitions, "partition")} and {Wording.Count(replicas, "replica")}."
            : $"Created topic {topic.Name}.");
        run.Report(topic.Name, ValueOf(Retention.Time) is null ? "exists now" : $"{Retention.Of(ValueOf)}");
        return 0;

        string? ValueOf(string key) => created.Configs?.FirstOrDefault(entry => entry.Name == key)?.Value;

        async Task<Outcome<CreatedTopic>> CreateAsync(NewTopic wanted, AlterationOptions? options) =>
            (await admin.CreateTopicsAsync([wanted], options, run.Cancellation).ConfigureAwait(false))[wanted.Name];
    }
}
