using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Operations.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Usage;

/// <summary>A user's totals, since each broker has started.</summary>
internal sealed record UserUsage(string User, long Written, long Read, long ThrottledMs);

/// <summary>The topics whose names are equal up to the first dot. <c>Stored</c> counts all replicas on the brokers' disks.</summary>
internal sealed record PrefixUsage(string Prefix, int Topics, int Partitions, long Stored);

/// <summary>Who loads a cluster, the largest first. <c>Gaps</c> says what the figures leave out. Immutable.</summary>
internal sealed record ClusterUsage(UserUsage[] Users, PrefixUsage[] Prefixes, string[] Gaps)
{
    private const string NoPrefix = "(none)", UserType = "User:";

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public static async Task<ClusterUsage> ReadAsync(AdminClient admin, TimeProvider time, CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(null, cancellation).ConfigureAwait(false);
        var described = await admin.DescribeTopicsAsync(listed.Select(static topic => topic.Name), null, cancellation).ConfigureAwait(false);
        var topics = described.Where(static topic => topic.Value.Error?.Code != ErrorCode.UnknownTopicOrPartition)
            .ToDictionary(static topic => topic.Key, static topic => topic.Value.Value.Partitions);
        var running = (await admin.DescribeClusterAsync(null, cancellation).ConfigureAwait(false)).Nodes.Select(static node => node.Id).ToHashSet();
        var down = topics.Values.SelectMany(static all => all.SelectMany(static one => one.Replicas)).Select(static node => node.Id).Except(running);
        Report[] reports = await Task.WhenAll(running.Order().Select(id => AskAsync(admin, id, time, cancellation))).ConfigureAwait(false);
        var stored = reports.SelectMany(static report => report.Sizes).ToLookup(static log => log.Key.Topic, static log => log.Value.Local);
        return new ClusterUsage(
            [
                .. from part in reports.SelectMany(static report => report.Users)
                   group part by part.Principal into user
                   let usage = new UserUsage(
                       user.Key.StartsWith(UserType, StringComparison.Ordinal) ? user.Key[UserType.Length..] : user.Key,
                       user.Sum(static one => one.WrittenBytes),
                       user.Sum(static one => one.ReadBytes),
                       user.Sum(static one => one.ThrottledMs))
                   orderby usage.Written + usage.Read descending
                   select usage,
            ],
            [
                .. from topic in topics
                   group topic by topic.Key.IndexOf('.', StringComparison.Ordinal) is >= 0 and var dot ? topic.Key[..(dot + 1)] : NoPrefix into prefix
                   let usage = new PrefixUsage(
                       prefix.Key, prefix.Count(), prefix.Sum(static one => one.Value.Length), prefix.Sum(one => stored[one.Key].Sum()))
                   orderby usage.Stored descending
                   select usage,
            ],
            [
                .. down.Order().Select(static id => $"Broker {id} is down, so its traffic and replicas are left out."),
                .. reports.Select(static report => report.Gap).OfType<string>(),
            ]);
    }

    private static async Task<Report> AskAsync(AdminClient admin, int broker, TimeProvider time, CancellationToken cancellation)
    {
        try
        {
            var request = new DescribeClusterRequest { UnknownTaggedFields = [new RawTaggedField(ExtensionTags.Usage, ReadOnlyMemory<byte>.Empty)] };
            var answer = await new StatusCalls(admin.Cluster, Timeout, time, cancellation).AskAsync<DescribeClusterResponse, UsageReply>(
                broker,
                ApiKey.DescribeCluster,
                _ => request,
                static response => ExtensionField.Find<UsageReply>(ExtensionTags.Usage, response.UnknownTaggedFields))
                .ConfigureAwait(false);
            if (answer.Value is { ErrorCode: not ErrorCode.None and var code })
            {
                throw new KafkaException(code, "The usage needs Describe on the cluster.");
            }

            var sizes = await new LogSizes(admin, time, Timeout).OfAsync(broker, cancellation).ConfigureAwait(false);
            string reason = answer.Failure?.Message ?? "It runs Apache Kafka or an earlier release.";
            return new Report(answer.Value?.Users ?? [], sizes, answer.Value is null ? $"Broker {broker} reports no traffic of users. {reason}" : null);
        }
        catch (Exception failure) when (failure is KafkaException { Code: not ErrorCode.ClusterAuthorizationFailed } or OperationCanceledException
            && !cancellation.IsCancellationRequested)
        {
            return new Report([], [], $"Broker {broker} is left out. {failure.Message}");
        }
    }

    private sealed record Report(List<UsageReply.UserUsage> Users, Dictionary<TopicPartition, (long Local, long? Remote)> Sizes, string? Gap);
}
