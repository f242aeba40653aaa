using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Errors;
using Barnabas.Operations.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Usage;

/// <summary>A user's totals, since each broker has started. <c>ThrottledMs</c> is that of the broker that has throttled longest.</summary>
internal sealed record UserUsage(string User, long Written, long Read, long ThrottledMs);

/// <summary>The topics with a team's prefix, or with equal names up to the first dot. <c>Stored</c> counts all replicas on the brokers' disks.</summary>
internal sealed record PrefixUsage(string Prefix, int Topics, int Partitions, long Stored);

/// <summary>Who loads a cluster, the largest first. <c>Gaps</c> says what the figures leave out. Immutable.</summary>
internal sealed record ClusterUsage(UserUsage[] Users, PrefixUsage[] Prefixes, string[] Gaps)
{
    private const string NoPrefix = "(none)", Hidden = "(topics that you may not see)", UserType = "User:";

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
        string[] owned = await OwnedPrefixesAsync(admin, cancellation).ConfigureAwait(false);
        return new ClusterUsage(
            UsersOf(reports),
            PrefixesOf(reports, topics.ToDictionary(static topic => topic.Key, static topic => topic.Value.Length), owned),
            [
                .. down.Order().Select(static id => $"Broker {id} is down, so its traffic and replicas are left out."),
                .. reports.Select(static report => report.Gap).OfType<string>(),
            ]);
    }

    private static UserUsage[] UsersOf(Report[] reports)
    {
        List<UserUsage> users = [];
        foreach (var parts in reports.SelectMany(static report => report.Users).GroupBy(static part => part.Principal))
        {
            string name = parts.Key.StartsWith(UserType, StringComparison.Ordinal) ? parts.Key[UserType.Length..] : parts.Key;

            // The brokers hold a user back at the same time, so a sum could exceed the time that has passed.
            long throttledMs = parts.Max(static part => part.ThrottledMs);
            users.Add(new UserUsage(name, parts.Sum(static part => part.WrittenBytes), parts.Sum(static part => part.ReadBytes), throttledMs));
        }

        return [.. users.OrderByDescending(static user => user.Written + user.Read)];
    }

    /// <param name="reports">The brokers' logs, which include those of topics that the user may not describe.</param>
    /// <param name="visible">The partitions of each topic that the user may describe.</param>
    /// <param name="owned">The teams' prefixes.</param>
    private static PrefixUsage[] PrefixesOf(Report[] reports, Dictionary<string, int> visible, string[] owned)
    {
        var logs = reports.SelectMany(static report => report.Sizes).ToLookup(static log => log.Key.Topic);
        var hidden = logs.Select(static topic => topic.Key).Where(static topic => !InternalTopic.Is(topic));
        var prefixes = visible.Keys.Union(hidden).GroupBy(PrefixOf)
            .Select(topics => new PrefixUsage(topics.Key, topics.Count(), topics.Sum(PartitionsOf), topics.Sum(BytesOf)));
        return [.. prefixes.OrderByDescending(static prefix => prefix.Stored)];

        int PartitionsOf(string topic) => visible.TryGetValue(topic, out int count) ? count : logs[topic].DistinctBy(static log => log.Key).Count();

        long BytesOf(string topic) => logs[topic].Sum(static log => log.Value.Local);

        string PrefixOf(string topic)
        {
            if (!visible.ContainsKey(topic))
            {
                return Hidden;
            }

            string? team = owned.Where(prefix => topic.StartsWith(prefix, StringComparison.Ordinal)).MaxBy(static prefix => prefix.Length);
            int dot = topic.IndexOf('.', StringComparison.Ordinal);
            return team ?? (dot >= 0 ? topic[..(dot + 1)] : NoPrefix);
        }
    }

    /// <summary>The prefixes within which somebody may create topics, as a team may.</summary>
    private static async Task<string[]> OwnedPrefixesAsync(AdminClient admin, CancellationToken cancellation)
    {
        try
        {
            var filter = new AclFilter { ResourceType = AclResourceType.Topic, PatternType = AclPatternType.Prefixed, Permission = AclPermission.Allow };
            var acls = await admin.DescribeAclsAsync(filter, null, cancellation).ConfigureAwait(false);
            var owning = acls.Where(static acl => acl.Operation is AclOperation.All or AclOperation.Create);
            return [.. owning.Select(static acl => acl.ResourceName).Distinct()];
        }
        catch (KafkaException failure) when (failure.Code == ErrorCode.SecurityDisabled)
        {
            // Without an authorizer there are no teams.
            return [];
        }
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
