using System.CommandLine;
using Barnabas.Client.Administration.Topics;
using Barnabas.Operations.Topics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Topics.Verbs;

/// <summary><c>barnabas topics list</c>.</summary>
internal sealed class ListTopicsVerb : Tool
{
    internal override string Name => "list";

    internal override string Summary => "Lists the topics with their partitions, records and size.";

    internal override string[] Examples => ["", "--all"];

    internal override IEnumerable<Option> Options => [All, Wide, .. Connection.All];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<bool> Wide { get; } = Presenter.WideFlag();

    private Option<bool> All { get; } = Flags.Switch("--all", "Adds the internal topics.").Or("-a");

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        var listOptions = new ListTopicsOptions { ListInternal = true, Timeout = KnownTopic.ListingTimeout };
        var names = (await admin.ListTopicsAsync(listOptions, run.Cancellation).ConfigureAwait(false)).Select(static topic => topic.Name);
        var describeOptions = new DescribeTopicsOptions { Timeout = KnownTopic.ListingTimeout };
        var described = await admin.DescribeTopicsAsync(names, describeOptions, run.Cancellation).ConfigureAwait(false);
        TopicDescription[] topics =
        [
            .. described.Values.Where(static topic => topic.IsSuccess).Select(static topic => topic.Value)
                .Where(topic => run.Has(All) || !IsInternal(topic))
                .OrderBy(IsInternal)
                .ThenBy(static topic => topic.Name, StringComparer.Ordinal),
        ];
        var samples = (await KnownTopic.SampleAsync(run, admin, topics).ConfigureAwait(false)).ToLookup(static one => one.Key.Topic, static one => one.Value);
        var listing = new Listing("Topics", "Topic", "Partitions", "Replicas", "Records", "Size") { Minor = ["Replicas"] };
        foreach (TopicDescription topic in topics)
        {
            var partitions = samples[topic.Name];
            listing.Add(
                topic.Name,
                topic.Partitions.Length,
                partitions.Min(static one => (int?)one.Replicas),
                partitions.Total(static one => one.Records),
                ByteCount.Of(partitions.Total(static one => one.Bytes)));
        }

        run.Results.Show(listing, run.Has(Wide));
        return 0;
    }

    private static bool IsInternal(TopicDescription topic) => topic.IsInternal || InternalTopic.Is(topic.Name);
}
