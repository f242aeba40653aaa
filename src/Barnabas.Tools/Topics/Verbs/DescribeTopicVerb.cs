using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Operations.Settings;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups.Verbs;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics describe</c>.</summary>
internal sealed class DescribeTopicVerb : Tool
{
    internal override string Name => "describe";

    internal override string Summary => "Shows a topic's partitions, its own settings, and the groups that read it.";

    internal override string[] Examples => ["orders"];

    internal override IEnumerable<Option> Options => [Wide, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Topic];

    private Connection Connection { get; } = Connection.ForReading();

    private Argument<string> Topic { get; } = Flags.Word("topic", "Its name, which is never a pattern.");

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    internal override string RightsOf(Invocation run) => $"Describe on the topic {run.Get(Topic)}";

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        TopicDescription topic = await KnownTopic.DescribeAsync(run, admin, run.Get(Topic)).ConfigureAwait(false);
        var describingSettings = KnownTopic.SettingsAsync(run, admin, topic.Name, RetentionReminder.Options);
        var samples = await KnownTopic.SampleAsync(run, admin, topic).ConfigureAwait(false);
        var partitions = new Listing("Partitions", "Partition", "Leader", "Replicas", "In Sync", "Start", "End", "Size") { Minor = ["Start"] };
        foreach (PartitionDescription partition in topic.Partitions)
        {
            var sample = samples[new TopicPartition(topic.Name, partition.Partition)];
            var replicas = partition.Replicas.Select(static node => node.Id);
            var inSync = partition.InSyncReplicas.Select(static node => node.Id);
            partitions.Add(partition.Partition, sample.Leader, replicas, inSync, sample.Start, sample.End, ByteCount.Of(sample.Bytes));
        }

        var settings = await describingSettings.ConfigureAwait(false);
        var listing = new Listing("Topic", "Topic", "Records", "Size", "Partitions", "Settings", "Groups").Add(
            topic.Name,
            samples.Values.Total(static one => one.Records),
            ByteCount.Of(samples.Values.Total(static one => one.Bytes)),
            partitions,
            OwnSettings(run, settings),
            await ReadersAsync(run, admin, topic.Name).ConfigureAwait(false));
        run.Results.Show(listing, run.Has(Wide));
        if (settings.IsSuccess && run.Results.Form != OutputForm.Json && DescribedRetention.Of(settings.Value) is { } retention)
        {
            run.Report(topic.Name, $"{retention}");
            if (RetentionReminder.Of(topic.Name, settings.Value) is { } reminder)
            {
                run.Context.Error.WriteLine(reminder.Text);
                run.Context.Error.WriteLine($"  {reminder.Command}");
            }
        }

        return 0;
    }

    private static Listing OwnSettings(Invocation run, Outcome<ConfigDescription> described)
    {
        var listing = new Listing("Settings", "Setting", "Value");
        if (!described.IsSuccess)
        {
            run.Context.Error.WriteLine($"The settings are not known: {described.Error.Message}");
            return listing;
        }

        return described.Value.Entries.Values.Where(static entry => entry.Source == ConfigSource.DynamicTopic)
            .Aggregate(listing, static (rows, entry) => rows.Add(entry.Name, entry.Value));
    }

    private static async Task<Listing> ReadersAsync(Invocation run, IAdminClient admin, string topic)
    {
        var listing = new Listing("Groups", "Group", "State", "Lag");
        try
        {
            foreach (GroupProgress group in await GroupProgress.OfAllAsync(run, admin).ConfigureAwait(false))
            {
                if (group.Rows?.Where(row => row.Partition.Topic == topic).ToArray() is [_, ..] rows)
                {
                    listing.Add(group.Name, group.State, rows.Total(static row => row.Lag));
                }
            }
        }
        catch (KafkaException e) when (!run.Cancellation.IsCancellationRequested)
        {
            run.Context.Error.WriteLine($"The groups are not known: {e.Message}");
        }

        return listing;
    }
}
