using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>Something that a cluster has, with the claim of a file that declares it.</summary>
internal readonly record struct Holding(Subject Subject, ulong Claim);

/// <summary>A present value of a topic, a rule or a quota. <c>Resource</c> is a subject of a <see cref="SettingsPlan"/>.</summary>
internal sealed record HeldSetting(Subject Subject, string Resource, string Key, string Value)
{
    public ulong Claim { get; } = Claims.On(Subject, Key);
}

/// <summary>What a cluster has, with the claims on it, so that each hash is computed once. Immutable.</summary>
internal sealed class Holdings(ClusterState state)
{
    public Dictionary<AclBinding, Holding> Acls { get; } = (state.Acls ?? []).ToDictionary(static acl => acl, static acl => Of(Subject.Acl(acl)));

    public Holding[] Users { get; } = [.. state.Users.Keys.Select(static user => Of(Subject.User(user)))];

    public HeldSetting[] TopicSettings { get; } =
    [
        .. from topic in state.Topics.Values
           from setting in topic.Settings
           select new HeldSetting(Subject.Topic(topic.Name), topic.Name, setting.Key, setting.Value),
    ];

    public HeldSetting[] Rules { get; } =
    [
        .. from setting in state.Settings
           where TopicRule.IsKey(setting.Key)
           select new HeldSetting(Subject.Rule(setting.Key), SettingsPlan.Cluster, setting.Key, setting.Value),
    ];

    public HeldSetting[] Quotas { get; } =
    [
        .. from entity in state.Quotas
           from limit in entity.Value
           select new HeldSetting(Subject.Quota(entity.Key), entity.Key, limit.Key, limit.Value),
    ];

    /// <summary>What is taken back when it leaves its file: rights, users, quotas and rules.</summary>
    public IEnumerable<Holding> Revocable =>
        Acls.Values.Concat(Users).Concat(Quotas.Concat(Rules).Select(static setting => new Holding(setting.Subject, setting.Claim)));

    /// <summary>The teams that the ACLs suggest. The cluster itself knows no teams.</summary>
    public IEnumerable<Holding> Teams
    {
        get
        {
            var prefixes = Acls.Keys.Select(static acl => acl.ResourceName).Where(static name => name.EndsWith('.'));
            return prefixes.Distinct().Select(TeamOf);
        }
    }

    public static Holding Of(Subject subject) => new(subject, Claims.On(subject));

    public static Holding TeamOf(string prefix) => Of(Subject.Team(prefix[..^1]));
}
