using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Makes sure that the nodes which apply one plan form one cluster, since two would both hold the claim. Each check is an
/// object in the new cluster's backup, which the first node creates and later ones must agree with. Used once.
/// </summary>
internal sealed class NodeRegistration(BackupStore backup, BrokerConfiguration node, CancellationToken cancellation)
{
    /// <summary>Each controller writes its own snapshot, which the quorum never compares, so a difference would last.</summary>
    public async Task RequireSameQuorumAsync(RestorePlan plan, FirstQuorum quorum)
    {
        var voters = quorum.Voters?.Select(static voter => voter.Id) ?? node.QuorumVoters.Select(static voter => voter.Id);
        var users = quorum.Credentials.Select(static record => (UserScramCredentialRecord)record.Message).ToList();
        var own = new RestoredQuorum
        {
            WriterEpoch = plan.WriterEpoch,
            Voters = [.. voters.DefaultIfEmpty(node.NodeId).Order()],
            Users = [.. users.Select(static user => user.Name).Order(StringComparer.Ordinal)],
            Mechanisms = [.. users.Select(MechanismOf).Order(StringComparer.Ordinal)],
        };
        RestoredQuorum first = await backup.GetOrCreateAsync(RestoredQuorum.Name, own, PlanJson.Default.RestoredQuorum, cancellation)
            .ConfigureAwait(false);
        if (!first.Voters.SequenceEqual(own.Voters) || !first.Users.SequenceEqual(own.Users))
        {
            throw Differs(first.ToString(), own.ToString());
        }

        if (!first.Mechanisms.SequenceEqual(own.Mechanisms))
        {
            throw Differs(string.Join(" and ", first.Mechanisms), string.Join(" and ", own.Mechanisms));
        }
    }

    /// <summary>Gives the node id to the directories that have this <see cref="NodeDirectories.Token"/>.</summary>
    public async Task RequireOnlyCopyAsync(RestorePlan plan, string token)
    {
        string name = RestoredNode.NameOf(node.NodeId);
        var own = new RestoredNode { WriterEpoch = plan.WriterEpoch, Token = token };
        RestoredNode first = await backup.GetOrCreateAsync(name, own, PlanJson.Default.RestoredNode, cancellation)
            .ConfigureAwait(false);
        if (first.Token != token)
        {
            throw new RestoreException(
                $"Node {node.NodeId} of cluster {plan.Cluster.ClusterId} has been restored into other directories, and two copies "
                + "could become two clusters that write to one store. Check node.id. If those directories are gone for good, "
                + $"delete {backup.KeyOf(name)} from the store, and run the same command again.");
        }
    }

    /// <summary>Has nothing that depends on the password, because a reader of the store could test guesses against it.</summary>
    private static string MechanismOf(UserScramCredentialRecord user) =>
        $"{ScramLogins.NameOf(user.Mechanism)}=[name={user.Name},iterations={user.Iterations}]";

    private static RestoreException Differs(string first, string own) => new(
        $"The first controller was restored with {first}, but this one has {own}. Give all controllers the same --add-scram and "
        + "voters. If the first controller had --standalone, the others need --no-initial-controllers. "
        + "To change the first controller's flags, start over with a new --cluster-id and --force.");
}
