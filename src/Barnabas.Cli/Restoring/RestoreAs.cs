using System.Text.RegularExpressions;
using Barnabas.Broker.Lifecycle;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// The value that makes a container or a pod restore itself: the id of the new cluster, and any choices that the restore has
/// asked for. They share one value so that no choice outlives the restore that it was made for. Immutable.
/// </summary>
internal sealed partial record RestoreAs(string ClusterId, IReadOnlyList<string> Flags)
{
    /// <exception cref="BrokerStartException">The value has other flags.</exception>
    public static RestoreAs Parse(string text)
    {
        string[] words = text.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return Syntax().IsMatch(text)
            ? new RestoreAs(words[0], words[1..])
            : throw new BrokerStartException(
                "The value for a restore must be a new cluster id, followed at most by --at, --point, --from and --accept-loss.");
    }

    /// <summary>
    /// An empty node cannot tell whether the others still have the cluster. But only a restore creates this one, so a quorum that
    /// finds itself empty has lost it.
    /// </summary>
    public BrokerOptions ApplyTo(BrokerOptions options) => options with
    {
        ClusterId = ClusterId,
        BootstrapRefusal = $"Cluster {ClusterId} was restored, but most of its controllers have lost their volumes since, so this node "
            + "would start an empty cluster. Stop all nodes, empty their volumes, and restore as a new id from barnabas storage random-uuid.",
    };

    [GeneratedRegex(@"^\S+( +(--(at|point|from)[ =]\S+|--accept-loss))*\z")]
    private static partial Regex Syntax();
}
