using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Groups;
using Barnabas.Client.Consuming;
using Barnabas.Operations.Surveys;
using Barnabas.Protocol.Copying;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Topics;

/// <summary>The age of the topics that are copies, from the progress that <c>barnabas mirror</c> commits. Stateless.</summary>
internal static class TopicCopies
{
    private static readonly ListGroupOffsetsOptions Quickly = new() { Timeout = LogBoundsLookup.ShortTimeout };

    /// <summary>The topics that are copies or recently were, as far as the user may see the group.</summary>
    public static string[] WithProgress(Survey survey) =>
        [.. survey.Groups.All.FirstOrDefault(static group => group.Name == MirrorProgress.Group)?.Lags?.Select(static lag => lag.Topic) ?? []];

    /// <summary>An age is unknown if the progress cannot be read.</summary>
    public static async Task<List<Fields>> DescribeAsync(ApiCall call, Survey survey, IReadOnlyList<TopicFacts> copies, TimeProvider time)
    {
        Outcomes<TopicPartition, OffsetAndMetadata?>? commits = null;
        if (copies.Count > 0 && WithProgress(survey) is not [])
        {
            await BrokerCalls.TryAsync(
                async () => commits = await call.Admin.ListConsumerGroupOffsetsAsync(MirrorProgress.Group, null, Quickly, call.Aborted));
        }

        long now = time.GetUtcNow().ToUnixTimeMilliseconds();
        return
        [
            .. from topic in copies
               let age = MirrorAge.Of(topic.Id, topic.Partitions.Select(partition => MetadataOf(topic.Name, partition.Index)), now)
               select new Fields
               {
                   ["topic"] = topic.Name,
                   ["ageMs"] = age.Milliseconds,
                   ["isFirstCopy"] = age.IsFirstCopy,
                   ["hold"] = age.Hold,
               },
        ];

        string? MetadataOf(string topic, int partition) =>
            commits?.GetValueOrDefault(new TopicPartition(topic, partition)) is { IsSuccess: true } commit ? commit.Value?.Metadata : null;
    }
}
