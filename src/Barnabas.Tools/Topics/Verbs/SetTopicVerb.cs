using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Settings;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics set</c>.</summary>
internal sealed class SetTopicVerb : Tool
{
    private const string Partitions = "partitions";
    private const int MaxReads = 50;

    private static readonly TimeSpan ReadBackoff = TimeSpan.FromMilliseconds(100);

    internal override string Name => "set";

    internal override string Summary => "Changes a topic's settings, and asks first if that deletes records.";

    internal override string[] Examples =>
        ["orders retention=1d", "orders partitions=12", "orders max.message.bytes=5MB retention.bytes=default"];

    internal override IEnumerable<Option> Options => [Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Topic, Settings];

    private Connection Connection { get; } = Connection.ForReporting();

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    private Argument<string[]> Settings { get; } = new("settings")
    {
        Description = "key=value for any topic key, or for partitions. Durations and sizes may have units, and the value 'default' removes the topic's own.",
        Arity = ArgumentArity.OneOrMore,
    };

    internal override string RightsOf(Invocation run) => $"AlterConfigs (for partitions also Alter) on the topic {run.Get(Topic)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        TopicDescription topic = await KnownTopic.DescribeAsync(run, admin, run.Get(Topic)).ConfigureAwait(false);
        var changes = TopicSettings.Parse(run.Get(Settings));
        int? partitions = changes.Remove(Partitions, out string? text) ? CountOf(text, topic) : null;
        bool grows = partitions > topic.Partitions.Length;
        if (grows && await KnownTopic.CountAsync(run, admin, topic).ConfigureAwait(false) != 0)
        {
            await Confirmation.RequireAsync(
                run, $"sends the keys of {topic.Name} to other partitions than their older records, and cannot be undone")
                .ConfigureAwait(false);
        }

        if (changes.Count > 0)
        {
            await ChangeAsync(run, admin, topic.Name, changes).ConfigureAwait(false);
        }

        if (partitions is { } count)
        {
            if (grows)
            {
                Dictionary<string, NewPartitions> request = new() { [topic.Name] = new NewPartitions(count) };
                (await admin.CreatePartitionsAsync(request, null, run.Cancellation).ConfigureAwait(false))[topic.Name].EnsureSuccess();
            }

            run.Report(topic.Name, $"has {Wording.Count(count, "partition")}");
        }

        return 0;
    }

    private static int CountOf(string? text, TopicDescription topic)
    {
        int present = topic.Partitions.Length;
        if (InternalTopic.WarningFor(topic.Name) is not null)
        {
            throw new UsageException($"{topic.Name} must keep its partitions, because brokers find its records by their number.");
        }

        return int.TryParse(text, CultureInfo.InvariantCulture, out int count) && count >= present
            ? count
            : throw new UsageException($"{Partitions} must be a number from {present} on, because partitions cannot be removed.");
    }

    /// <summary>A broker may learn of a change after the controller has responded. Null if it does not show the change.</summary>
    private static async Task<Retention?> RetentionAfterAsync(
        Invocation run, AdminClient admin, string name, Dictionary<string, string?> changes)
    {
        for (int read = 0; read < MaxReads; read++)
        {
            var settings = await KnownTopic.SettingsAsync(run, admin, name).ConfigureAwait(false);
            if (!settings.IsSuccess)
            {
                break;
            }

            var shown = DescribedRetention.Of(settings.Value);
            var wanted = Retention.Of(key => changes.GetValueOrDefault(key) ?? settings.Value.Find(key)?.Value);
            var removed = changes.Where(static pair => pair.Value is null);
            if (shown == wanted && removed.All(pair => settings.Value.Find(pair.Key)?.Source != ConfigSource.DynamicTopic))
            {
                return shown;
            }

            await Task.Delay(ReadBackoff, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        }

        return null;
    }

    private async Task ChangeAsync(Invocation run, AdminClient admin, string name, Dictionary<string, string?> changes)
    {
        var before = (await KnownTopic.SettingsAsync(run, admin, name).ConfigureAwait(false)).EnsureSuccess();
        var update = new SettingsUpdate(admin, new SettingsChange(ConfigResource.Topic(name), changes), run.Context.Time, run.Cancellation);

        // With --yes there is no plan that would warn.
        if (run.Has(Confirmation.Yes) && Retention.Keys.Any(changes.ContainsKey))
        {
            KnownTopic.WarnIfInternal(run, name);
        }

        try
        {
            await Confirmation.RunAsync(run, () => update.PlanAsync(), update.RunAsync).ConfigureAwait(false);
        }
        catch (KafkaException e) when (TopicSettings.Misspelling(e, changes.Keys, before.Entries.Keys.Append(Partitions)) is { } misspelt)
        {
            throw misspelt;
        }

        run.Results.Tell(changes.Select(pair =>
            $"Set {pair.Key} of {name} to {pair.Value ?? "the default"} (was {before.Find(pair.Key)?.Value ?? "the default"})."));

        // A retention in words says nothing about the delays of compaction.
        Retention? retention = Retention.Keys.Except([Retention.CompactionLag, Retention.TombstoneTime]).Any(changes.ContainsKey)
            ? await RetentionAfterAsync(run, admin, name, changes).ConfigureAwait(false)
            : null;
        var values = changes.Select(static pair => $"{pair.Key}={pair.Value ?? "default"}");
        run.Report(name, retention?.ToString() ?? $"has {string.Join(", ", values)}");
    }
}
