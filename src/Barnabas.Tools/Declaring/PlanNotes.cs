using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Says what a run leaves alone, and what it could not compare. Pure.</summary>
internal sealed class PlanNotes(FilePlan planned)
{
    private readonly Declaration _declared = planned.Files.Declaration;
    private readonly FileOwners _owners = planned.Owners;
    private readonly Holdings _holdings = planned.Holdings;

    public List<string> ToList() =>
        [.. DeletedFiles(), .. Shared(), .. Undeclared(), .. Uncompared(), .. Unrecorded(), .. OtherOwners()];

    private IEnumerable<string> DeletedFiles() =>
        from file in _owners.Files
        where file.Path is null
        select $"The file of the owner {file.Name} has left its folder. What no other file declares is taken back, except topics.";

    /// <summary>What the files give up, but what stays for the sake of another file.</summary>
    private IEnumerable<string> Shared()
    {
        foreach (Holding thing in _holdings.Revocable.Where(thing => IsShared(thing.Claim)))
        {
            yield return $"{thing.Subject} stays, because the owner {_owners.Others[thing.Claim]} declares it too.";
        }

        foreach (HeldSetting setting in _holdings.TopicSettings.Where(setting => IsShared(setting.Claim)))
        {
            yield return $"{setting.Subject} keeps {setting.Key}, because the owner {_owners.Others[setting.Claim]} declares it too.";
        }

        bool IsShared(ulong claim) => _owners.Others.ContainsKey(claim) && _owners.Recorded.Contains(claim) && !_owners.Declared.Contains(claim);
    }

    /// <summary>What no file owns, although it concerns the files' teams, users or topics.</summary>
    private IEnumerable<string> Undeclared()
    {
        HashSet<string> principals = [.. _declared.Users.Keys.Select(static user => $"User:{user}")];
        principals.UnionWith(_declared.Acls.Select(static acl => acl.Principal));
        HashSet<AclBinding> withdrawn = [.. planned.Plan.WithdrawnAcls];

        var topics = planned.UndeclaredTopics.Where(planned.IsOfTeam).Select(static name => Holdings.Of(Subject.Topic(name)));
        var acls = _holdings.Acls.Where(acl => !withdrawn.Contains(acl.Key) && Concerns(acl.Key)).Select(static acl => acl.Value);
        var quotas = _holdings.Quotas.Where(IsOfDeclaredUser).Select(static limit => new Holding(limit.Subject, limit.Claim));
        var unclaimed = topics.Concat(acls).Concat(quotas).Where(thing => _owners.IsUnclaimed(thing.Claim));
        return unclaimed.Select(static thing => $"{thing.Subject} is in no file, and stays.").Distinct();

        bool Concerns(AclBinding acl) => principals.Contains(acl.Principal)
            || planned.IsOfTeam(acl)
            || (acl.ResourceType == AclResourceType.Topic && _declared.Topics.ContainsKey(acl.ResourceName));

        bool IsOfDeclaredUser(HeldSetting limit) =>
            !_declared.Quotas.ContainsKey(limit.Resource) && principals.Contains($"User:{QuotaPlan.EntityOf(limit.Resource).User?.Name}");
    }

    private IEnumerable<string> Uncompared()
    {
        string[] users = [.. _declared.Users.Where(static user => user.Value.IsPasswordUnknown).Select(static user => user.Key)];
        if (users.Length > 0)
        {
            yield return $"The passwords of these users were not compared, because their secrets are missing: {string.Join(", ", users)}.";
        }

        foreach (var (name, topic) in _declared.Topics)
        {
            if (topic.ReplicationFactor is { } replicas && planned.State.MayEndWith(name, replicas) && replicas != planned.State.Topics[name].Replicas)
            {
                yield return $"{Subject.Topic(name)} has replicas that are moving or not in sync, so their number was not compared.";
            }
        }

        if (!ApplyRights.MayRead(planned.Caller))
        {
            yield return "Without Describe and DescribeConfigs on the cluster, only the files' topics are compared. "
                + "A topic that was deleted counts as new.";
        }
    }

    /// <summary>
    /// Warns of files that seem to have been applied before, but have no record. Apache Kafka loses the record if a tool
    /// replaces all cluster-wide settings.
    /// </summary>
    private IEnumerable<string> Unrecorded()
    {
        HashSet<ulong> unrecorded = [.. _holdings.Revocable.Select(static thing => thing.Claim)];
        unrecorded.RemoveWhere(claim => _owners.Recorded.Contains(claim) || _owners.Others.ContainsKey(claim));
        return from file in _owners.Files
               where file.Recorded.Count == 0 && unrecorded.Overlaps(file.Declared)
               select $"The cluster has no record of {file.Path}, so users and rights that were deleted from that file stay. "
                   + "If it was applied before, compare it with the output of 'barnabas export'.";
    }

    private IEnumerable<string> OtherOwners()
    {
        if (_owners.OtherNames.Length > 0)
        {
            yield return $"The cluster also has what these owners have declared: {string.Join(", ", _owners.OtherNames)}. "
                + "If an owner's file is gone, take its rights back with: "
                + $"echo \"topics: []\" | barnabas apply - --owner NAME --yes {MassRemoval.Flag}";
        }
    }
}
