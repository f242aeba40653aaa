using Barnabas.Client.Redriving;
using Barnabas.Operations.Surveys;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Groups;

/// <summary>Finds the dead-letter topics of groups, and counts their records. Stateless.</summary>
internal static class DeadLetterCounts
{
    /// <summary>A service writes its dead letters itself, so the brokers know nothing of them. The topics' names give them away.</summary>
    public static async Task<Fields[]> OfServiceAsync(ApiCall call, Survey survey, string group, IEnumerable<string> sources)
    {
        var topics = sources.Distinct().SelectMany(source => DeadLetterNames.TopicsOf(source, group)).Select(name => survey.Find(name));
        return await Task.WhenAll(topics.OfType<TopicFacts>().Select(async topic => new Fields
        {
            ["group"] = group,
            ["topic"] = topic.Name,
            ["records"] = topic.Total(static partition => partition.End - partition.Start),
            ["waiting"] = await WaitingAsync(call, survey, topic),
        }));
    }

    /// <summary>Null if that is unknown, or if the user sees no redrive of the topic. Asking for a hidden group would fill the audit log.</summary>
    public static async Task<long?> WaitingAsync(ApiCall call, Survey survey, TopicFacts topic)
    {
        string[] groups = [.. survey.Groups.All.Where(group => group.RedriveOf == topic.Name).Select(static group => group.Name)];
        if (groups is [])
        {
            return null;
        }

        var ledger = new RedriveLedger(call.Admin, call.Session.Options.Time, topic.Name)
        {
            AsksEarlierGroup = groups.Contains(DeadLetterNames.EarlierGroupOf(topic.Name)),
        };
        RedriveProgress[] progress = [];
        await BrokerCalls.TryAsync(async () => progress = await ledger.ReadAsync(topic.Partitions.Length, isStable: false, call.Aborted));
        return topic.Total(partition => partition is { Start: { } start, End: { } end }
            ? progress.ElementAtOrDefault(partition.Index)?.CountWaiting(start, end)
            : null);
    }
}
