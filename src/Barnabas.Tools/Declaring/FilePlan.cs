using Barnabas.Client.Administration.Security;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Plans files for a cluster: decides what the files own, and which claims the cluster gets. Pure.</summary>
internal sealed class FilePlan
{
    private readonly Claims _claims;

    /// <param name="files">The files.</param>
    /// <param name="givenOwner">The value of <c>--owner</c>.</param>
    /// <param name="state">The cluster.</param>
    /// <param name="caller">Knows the nodes' users.</param>
    /// <param name="hasPassword">Whether an existing credential already has the declared password.</param>
    public FilePlan(ClusterFiles files, string? givenOwner, ClusterState state, Caller caller, Func<string, ScramMechanism, bool> hasPassword)
    {
        Files = files;
        State = state;
        Caller = caller;
        _claims = new Claims(state.Settings);
        Owners = new FileOwners(files.Files, givenOwner, _claims);
        Holdings = new Holdings(state);
        SettingSpellings.Adopt(files.Declaration, state);
        Plan = new ClusterPlan(state, files.Declaration, FindOwned(), hasPassword);
    }

    public ClusterFiles Files { get; }

    public ClusterState State { get; }

    public Caller Caller { get; }

    public FileOwners Owners { get; }

    public Holdings Holdings { get; }

    public ClusterPlan Plan { get; }

    /// <summary>Whether the run keeps a record. A caller without the rights for that can still apply files that have only topics.</summary>
    public bool IsRecorded => ApplyRights.MayRecord(Caller) || !Files.Declaration.HasOnlyTopics || !Plan.ChangesOnlyTopics;

    /// <summary>The topics that have left the files, and stay.</summary>
    public IEnumerable<string> ReleasedTopics => UndeclaredTopics.Where(name => Owners.Owns(Claims.On(Subject.Topic(name))));

    /// <summary>The nodes' users that have left the files, and stay.</summary>
    public IEnumerable<string> ReleasedUsers => Caller.NodeUsers.Keys.Where(name =>
        State.Users.ContainsKey(name) && !Files.Declaration.Users.ContainsKey(name) && Owners.Owns(Claims.On(Subject.User(name))));

    /// <summary>The declared topics that existed after an earlier run, and are gone.</summary>
    public IEnumerable<string> LostTopics =>
        from topic in Plan.NewTopics
        let claim = Claims.On(Subject.Topic(topic.Name))
        where Owners.Recorded.Contains(claim) || Owners.Others.ContainsKey(claim)
        where !State.HiddenTopics.Contains(topic.Name)
        select topic.Name;

    public IEnumerable<string> UndeclaredTopics =>
        State.TopicNames.Where(name => !Files.Declaration.Topics.ContainsKey(name) && !Files.Declaration.DeletedTopics.Contains(name));

    /// <summary>Whether a name begins with the prefix of one of the files' teams.</summary>
    public bool IsOfTeam(string name) => Files.Prefixes.Contains(name[..(name.IndexOf('.', StringComparison.Ordinal) + 1)]);

    /// <summary>Whether an ACL concerns names of one of the files' teams.</summary>
    public bool IsOfTeam(AclBinding acl) =>
        acl.ResourceType is AclResourceType.Topic or AclResourceType.Group or AclResourceType.TransactionalId && IsOfTeam(acl.ResourceName);

    /// <summary>Whether something that the plan removes was never declared. Without a record, that is unknown.</summary>
    public bool IsByHand(Subject subject, string key = "") => IsRecorded && !Owners.Recorded.Contains(Claims.On(subject, key));

    /// <summary>
    /// The changes of the record before the first step, so that the next run owns what an interrupted one has made. A topic is
    /// claimed only while it exists, because a claim without a topic means that somebody has deleted the topic.
    /// </summary>
    public Dictionary<string, string?> ClaimsDuring()
    {
        HashSet<ulong> absent = ClaimsOn(Plan.NewTopics.Select(static topic => topic.Name).Concat(Files.Declaration.DeletedTopics));
        return ChangesFor(file => [.. file.Declared.Except(absent), .. file.Recorded]);
    }

    /// <summary>The changes of the record after the last step.</summary>
    public Dictionary<string, string?> ClaimsAfter()
    {
        HashSet<ulong> absent = ClaimsOn(Files.Declaration.DeletedTopics);
        return ChangesFor(file => [.. file.Declared.Except(absent)]);
    }

    /// <summary>Whether the cluster has these changes of the claims. An interrupted run's last request may have added others.</summary>
    public bool Shows(Dictionary<string, string?> claims) => claims.All(claim => State.Settings.ContainsKey(claim.Key) == (claim.Value is not null));

    private static HashSet<ulong> ClaimsOn(IEnumerable<string> topics) => [.. topics.Select(static name => Claims.On(Subject.Topic(name)))];

    private static OwnedSetting AsOwned(HeldSetting setting) => new(setting.Resource, setting.Key, Before: null, setting.Value, Replaced: null);

    private Dictionary<string, string?> ChangesFor(Func<FileOwner, HashSet<ulong>> claimsOf)
    {
        if (!IsRecorded)
        {
            return [];
        }

        var files = Owners.Files.Select(file => (file.Name, claimsOf(file)));
        var former = Owners.FormerNames.Select(static name => (name, new HashSet<ulong>()));
        return _claims.ChangesFor(files.Concat(former));
    }

    /// <summary>What the plan takes back, unless the files declare it.</summary>
    private Ownership FindOwned()
    {
        var rules = Holdings.Rules.Where(rule => Owners.Owns(rule.Claim));
        var topicSettings = Holdings.TopicSettings.Where(OwnsTopicSetting);
        var quotas = Holdings.Quotas.Where(OwnsQuota);
        var acls = Holdings.Acls.Where(acl => OwnsAcl(acl.Key, acl.Value.Claim));
        var users = Holdings.Users.Where(OwnsUser);
        return new Ownership(
            [.. rules.Concat(topicSettings).Select(AsOwned)],
            [.. quotas.Select(AsOwned)],
            [.. acls.Select(static acl => acl.Key)],
            [.. users.Select(static user => user.Subject.Name)]);
    }

    /// <summary>A declared topic owns all of its settings, except those of another file, a reassignment, a mirror or a restore.</summary>
    private bool OwnsTopicSetting(HeldSetting setting)
    {
        if (Owners.Others.ContainsKey(setting.Claim))
        {
            return false;
        }

        bool isManaged = ClusterState.IsManaged(setting.Key) || State.Topics[setting.Resource].IsCopy;
        return !isManaged || Owners.Recorded.Contains(setting.Claim);
    }

    /// <summary>A declared quota owns all limits of its entity, except those of another file.</summary>
    private bool OwnsQuota(HeldSetting limit)
    {
        if (Owners.Others.ContainsKey(limit.Claim))
        {
            return false;
        }

        return Owners.Recorded.Contains(limit.Claim) || Files.Declaration.Quotas.ContainsKey(limit.Resource);
    }

    /// <summary>A team owns the allowing ACLs within its prefix, except those of another file.</summary>
    private bool OwnsAcl(AclBinding acl, ulong claim)
    {
        if (Owners.Others.ContainsKey(claim))
        {
            return false;
        }

        return Owners.Recorded.Contains(claim) || (acl.Permission == AclPermission.Allow && IsOfTeam(acl));
    }

    /// <summary>No file owns a user as which the nodes log in.</summary>
    private bool OwnsUser(Holding user) => Owners.Owns(user.Claim) && !Caller.NodeUsers.ContainsKey(user.Subject.Name);
}
