using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Access;
using Barnabas.Operations.Declaring;
using Acl = Barnabas.Metadata.Security.Acl;

namespace Barnabas.Tools.Declaring;

/// <summary>Finds the changes that would lock out the caller, the nodes, or a user whose password nobody would know. Pure.</summary>
/// <param name="planned">The plan.</param>
/// <param name="matchesRanges">Whether the cluster applies ranges of hosts.</param>
internal sealed class LockOuts(FilePlan planned, bool matchesRanges)
{
    private static readonly AclOperation[] OperationsOfApply =
        [AclOperation.Describe, AclOperation.DescribeConfigs, AclOperation.Alter, AclOperation.AlterConfigs];

    private readonly ClusterPlan _plan = planned.Plan;
    private readonly Caller _caller = planned.Caller;

    public IEnumerable<string> Find() => [.. FindLostLogins(), .. FindLostRights()];

    private IEnumerable<string> FindLostLogins()
    {
        // A further mechanism takes nothing from those that a user has.
        var replaced = _plan.NewCredentials.Where(one => planned.State.MechanismsOf(one.Name).Contains(one.Mechanism));
        HashSet<string> losing = [.. replaced.Select(static one => one.Name), .. _plan.WithdrawnCredentials.Select(static one => one.Name)];
        var changing = losing.Union(_plan.NewCredentials.Select(static one => one.Name));
        foreach (string user in changing.Where(planned.State.Users.ContainsKey))
        {
            if (ReasonAgainst(user, losing.Contains(user)) is { } reason)
            {
                yield return planned.Files.About(Subject.User(user), reason);
            }
        }
    }

    private string? ReasonAgainst(string user, bool losesCredential)
    {
        if (losesCredential && _caller.NodeUsers.ContainsKey(user))
        {
            return "The nodes log in to each other as that user, and would be locked out. Remove the user from the file, which leaves it as it is.";
        }

        if (losesCredential && _caller.Principal == $"User:{user}")
        {
            return "This run is logged in as that user, and would lock itself out. Apply the change as another user.";
        }

        if (planned.Files.Declaration.Users.GetValueOrDefault(user) is { HasPassword: false })
        {
            return "Other mechanisms or iterations need the user's password, which the cluster does not store. Add 'password' to the user.";
        }

        return null;
    }

    private IEnumerable<string> FindLostRights()
    {
        if (planned.State.Acls is null || _plan.NewAcls.Length + _plan.WithdrawnAcls.Length == 0)
        {
            yield break;
        }

        if (_caller is { IsSuperUser: false, Principal: { } caller } && FirstLost(caller, _caller.Host, RightsOfCaller()) is { } right)
        {
            yield return $"This plan takes {right} from {caller}, who needs that right to apply the files. "
                + "Keep the right, or apply the change as another user.";
        }

        foreach (var (user, isSuperUser) in _caller.NodeUsers)
        {
            if (!isSuperUser && FirstLost($"User:{user}", host: null, [Right.OnCluster(AclOperation.ClusterAction)]) is { } lost)
            {
                yield return $"This plan takes {lost} from User:{user}, as whom the nodes log in to each other. Keep the right.";
            }
        }
    }

    /// <summary>The wildcard stands for the topics that later files will declare.</summary>
    private Right[] RightsOfCaller() =>
    [
        .. OperationsOfApply.Select(Right.OnCluster),
        .. from topic in planned.Files.Declaration.Topics.Keys.Append(Acl.Wildcard)
           from operation in OperationsOfApply
           select new Right(operation, AclResourceType.Topic, topic),
    ];

    /// <summary>Returns a right that a principal has now, and lacks after the plan.</summary>
    /// <param name="principal">Who needs the rights.</param>
    /// <param name="host">The principal's address; null if it could be any.</param>
    /// <param name="rights">What to check.</param>
    private Right? FirstLost(string principal, string? host, Right[] rights)
    {
        // A broker of 0.10.0 does not report this setting. But it has let the caller in without any ACL of the cluster.
        bool allowsWithoutAcl = _caller.AllowsWithoutAcl
            || (_caller is { IsConfirmed: true, IsSuperUser: false } && !planned.State.Acls!.Any(static acl => acl.ResourceType == AclResourceType.Cluster));
        AclBinding[] now = [.. planned.State.Acls!.Where(CanDecide)];
        AclBinding[] then = [.. now.Except(_plan.WithdrawnAcls), .. _plan.NewAcls.Where(CanDecide)];
        var before = new AclJudge(now, matchesRanges, allowsWithoutAcl);
        var after = new AclJudge(then, matchesRanges, allowsWithoutAcl);
        foreach (string address in host is null ? PossibleHosts() : [host])
        {
            if (Array.Find(rights, right => Has(before, address, right) && !Has(after, address, right)) is { } lost)
            {
                return lost;
            }
        }

        return null;

        bool Applies(AclBinding acl) => acl.Principal == principal || acl.Principal == Acl.Everybody;

        bool CanDecide(AclBinding acl) => allowsWithoutAcl || Applies(acl);

        bool Has(AclJudge judge, string address, Right right) => judge.Allows(principal, address, right.Operation, right.Type, right.Name);

        // Each host that an ACL names, and the wildcard for all others.
        IEnumerable<string> PossibleHosts() => now.Concat(then).Where(Applies).Select(static acl => acl.Host).Union([Acl.Wildcard]);
    }

    private sealed record Right(AclOperation Operation, AclResourceType Type, string Name)
    {
        public static Right OnCluster(AclOperation operation) => new(operation, AclResourceType.Cluster, Acl.ClusterName);

        public override string ToString() => Type == AclResourceType.Cluster ? $"{Operation} on the cluster" : $"{Operation} on the topic {Name}";
    }
}
