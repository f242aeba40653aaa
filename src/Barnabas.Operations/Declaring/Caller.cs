using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Operations.Status;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Operations.Declaring;

/// <summary>What the brokers say about a client's login, and about their own. Apache Kafka tells only the rights. Immutable.</summary>
internal sealed record Caller
{
    private static readonly TimeSpan BrokerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Null if it is unknown.</summary>
    public string? Principal { get; init; }

    /// <summary>Whether a broker has named the principal, and has said whether it is a super user.</summary>
    public bool IsConfirmed { get; init; }

    public bool IsSuperUser { get; init; }

    /// <summary>The address from which the brokers see the client; null if it is unknown.</summary>
    public string? Host { get; init; }

    /// <summary>Whether a resource without ACLs is open to everybody.</summary>
    public bool AllowsWithoutAcl { get; init; }

    /// <summary>The SCRAM users as which the nodes log in to each other, each with whether it is a super user.</summary>
    public Dictionary<string, bool> NodeUsers { get; init; } = [];

    /// <summary>Null if the cluster does not say. Empty without Describe on the cluster.</summary>
    private IReadOnlyList<AclOperation>? ClusterRights { get; init; }

    public static async Task<Caller> AskAsync(AdminClient admin, TimeProvider time, CancellationToken cancellation)
    {
        var options = new DescribeClusterOptions { IncludeAuthorizedOperations = true };
        ClusterDescription cluster = await admin.DescribeClusterAsync(options, cancellation).ConfigureAwait(false);
        var caller = new Caller { ClusterRights = cluster.AuthorizedOperations };
        if (await Logins.AskAsync(admin, [], cancellation).ConfigureAwait(false) is not { } reply)
        {
            return caller;
        }

        // Each broker may have a user of its own.
        List<LoginReply.NodeUser> nodeUsers = [.. reply.NodeUsers];
        if (nodeUsers.Count > 0)
        {
            var calls = new StatusCalls(admin.Cluster, BrokerTimeout, time, cancellation);
            var replies = await Task.WhenAll(cluster.Nodes.Select(node => AskAsync(calls, node.Id))).ConfigureAwait(false);
            nodeUsers.AddRange(replies.SelectMany(static one => one.Value?.NodeUsers ?? []));
        }

        return caller with
        {
            Principal = reply.Principal,
            IsConfirmed = true,
            IsSuperUser = reply.IsSuperUser,
            Host = reply.Host is "" ? null : reply.Host,
            AllowsWithoutAcl = reply.AllowsWithoutAcl,
            NodeUsers = nodeUsers.DistinctBy(static user => user.Name).ToDictionary(static user => user.Name, static user => user.IsSuperUser),
        };
    }

    /// <summary>Whether the client has a right on the cluster.</summary>
    public bool May(AclOperation operation) => ClusterRights?.Contains(operation) != false;

    private static Task<Attempt<LoginReply>> AskAsync(StatusCalls calls, int broker) => calls.AskAsync<DescribeClusterResponse, LoginReply>(
        broker,
        ApiKey.DescribeCluster,
        static _ => new DescribeClusterRequest { UnknownTaggedFields = [ExtensionField.Of(ExtensionTags.Logins, new LoginQuery())] },
        static response => ExtensionField.Find<LoginReply>(ExtensionTags.Logins, response.UnknownTaggedFields));
}
