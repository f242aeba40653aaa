using System.Collections.Immutable;
using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;

namespace Barnabas.Operations.Declaring;

/// <summary>The changes that give a cluster what is declared, and take back what no longer is. Pure.</summary>
internal sealed class ClusterPlan
{
    /// <param name="state">The cluster.</param>
    /// <param name="declared">What the cluster should have.</param>
    /// <param name="owned">What may be taken back.</param>
    /// <param name="hasPassword">Whether an existing credential already has the declared password.</param>
    public ClusterPlan(ClusterState state, Declaration declared, Ownership owned, Func<string, ScramMechanism, bool> hasPassword)
    {
        Settings = new SettingsPlan(state.SettingsOf, owned.Settings, declared.Settings);
        Quotas = QuotaPlan.Of(state, owned.Quotas, declared.Quotas);
        NewTopics =
        [
            .. from topic in declared.Topics.Values
               where !state.Topics.ContainsKey(topic.Name)
               select topic with { Configs = declared.Settings[topic.Name].ToImmutableDictionary() },
        ];
        GrownTopics = [.. declared.Topics.Values.Where(topic => topic.Partitions > state.Topics.GetValueOrDefault(topic.Name)?.Partitions)];
        DeletedTopics = [.. declared.DeletedTopics.Where(state.Topics.ContainsKey)];
        NewAcls = [.. declared.Acls.Where(acl => state.Acls?.Contains(acl) != true)];
        WithdrawnAcls = [.. owned.Acls.Where(acl => !declared.Acls.Contains(acl))];
        foreach (var (name, user) in declared.Users)
        {
            PlanCredentials(name, user, state, hasPassword);
        }

        WithdrawnCredentials.AddRange(
            from name in owned.Users
            where !declared.Users.ContainsKey(name)
            from mechanism in state.MechanismsOf(name)
            select (name, mechanism));
    }

    public SettingsPlan Settings { get; }

    public SettingsPlan Quotas { get; }

    public NewTopic[] NewTopics { get; }

    public NewTopic[] GrownTopics { get; }

    public string[] DeletedTopics { get; }

    public AclBinding[] NewAcls { get; }

    public AclBinding[] WithdrawnAcls { get; }

    public List<NewCredential> NewCredentials { get; } = [];

    public List<(string Name, ScramMechanism Mechanism)> WithdrawnCredentials { get; } = [];

    /// <summary>By their keys among the cluster-wide settings. Null deletes one.</summary>
    public IEnumerable<KeyValuePair<string, string?>> Rules =>
        Settings.Changes.GetValueOrDefault(SettingsPlan.Cluster, []).Where(static pair => TopicRule.IsKey(pair.Key));

    public IEnumerable<KeyValuePair<string, Dictionary<string, string?>>> TopicSettings =>
        Settings.Changes.Where(static change => change.Key != SettingsPlan.Cluster);

    /// <summary>Whether ACLs or users change.</summary>
    public bool ChangesAccess => NewAcls.Length + WithdrawnAcls.Length + NewCredentials.Count + WithdrawnCredentials.Count > 0;

    /// <summary>Whether rules or quotas change.</summary>
    public bool ChangesClusterSettings => Settings.Changes.ContainsKey(SettingsPlan.Cluster) || Quotas.Changes.Count > 0;

    public bool ChangesOnlyTopics => !ChangesAccess && !ChangesClusterSettings;

    public bool IsEmpty => ChangesOnlyTopics && Settings.Changes.Count + NewTopics.Length + GrownTopics.Length + DeletedTopics.Length == 0;

    private void PlanCredentials(string name, DeclaredUser user, ClusterState state, Func<string, ScramMechanism, bool> hasPassword)
    {
        ScramCredential[] present = state.Users.GetValueOrDefault(name, []);
        int mostIterations = present.Select(static one => one.Iterations).DefaultIfEmpty(DeclaredUser.MinIterations).Max();
        ScramMechanism[] wanted = user.MechanismsFor(state.MechanismsOf(name));
        foreach (ScramMechanism mechanism in wanted)
        {
            ScramCredential? stored = Array.Find(present, one => one.Mechanism == mechanism);
            if (stored is null || !IsAsDeclared(stored))
            {
                NewCredentials.Add(new NewCredential(name, mechanism, user, user.Iterations ?? stored?.Iterations ?? mostIterations));
            }
        }

        WithdrawnCredentials.AddRange(state.MechanismsOf(name).Except(wanted).Select(mechanism => (name, mechanism)));

        bool IsAsDeclared(ScramCredential stored)
        {
            // An export has no passwords, and only the highest of a user's iterations.
            int iterations = user.HasPassword ? stored.Iterations : mostIterations;
            bool hasIterations = user.Iterations is null || user.Iterations == iterations;
            return hasIterations && (user.Password is null || hasPassword(name, stored.Mechanism));
        }
    }
}

/// <summary>A credential that is added or replaced.</summary>
internal sealed record NewCredential(string Name, ScramMechanism Mechanism, DeclaredUser User, int Iterations);
