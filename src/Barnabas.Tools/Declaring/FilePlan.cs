using System.Globalization;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Rules;
using Barnabas.Operations.Declaring;

namespace Barnabas.Tools.Declaring;

/// <summary>One line of a plan. <c>Key</c> names the setting that changes, if any.</summary>
internal sealed record PlannedChange(string Action, Subject Subject, string Detail = "", string Key = "");

/// <summary>Plans files for a cluster. What the files own follows from the cluster's <see cref="Claims"/>. Pure.</summary>
internal sealed class FilePlan
{
    public const string Add = "add", Change = "change", Remove = "remove";

    /// <summary>So many removals are an ordinary edit.</summary>
    public const int Few = 5;

    private readonly ClusterFiles _files;
    private readonly Claims _claims;
    private readonly Dictionary<string, (string Path, HashSet<ulong> Claims)> _owners = [];
    private readonly Dictionary<ulong, string> _others = [];

    public FilePlan(ClusterFiles files, ClusterState state, Func<string, ScramMechanism, bool> hasPassword)
    {
        _files = files;
        foreach (var (source, named, claims) in files.Files)
        {
            string owner = named ?? Uri.EscapeDataString(Path.GetFileNameWithoutExtension(source.Path));
            if (!_owners.TryAdd(owner, (source.Path, claims)))
            {
                throw new Running.ToolException($"{source.Path} and {_owners[owner].Path} have the same owner, {owner}. Give each a line 'owner: NAME'.");
            }
        }

        State = state;
        _claims = new Claims(state);
        foreach (var (owner, claims) in _claims.ByOwner.Where(one => !_owners.ContainsKey(one.Key)))
        {
            foreach (ulong claim in claims)
            {
                _others[claim] = owner;
            }
        }

        AdoptSpellings();
        HashSet<ulong> own = [.. _owners.Keys.SelectMany(RecordOf)];
        Plan = new ClusterPlan(state, files.Declaration, _claims.Select(own.Contains, _others.ContainsKey, files.Prefixes), hasPassword);
    }

    public ClusterState State { get; }

    public ClusterPlan Plan { get; }

    /// <summary>Recorded before the changes, so that the next run owns what an interrupted one has made.</summary>
    public Dictionary<string, string?> ClaimsDuring() =>
        _claims.ChangesFor(_owners.Select(one => (one.Key, one.Value.Claims.Concat(RecordOf(one.Key)))));

    public Dictionary<string, string?> ClaimsAfter() =>
        _claims.ChangesFor(_owners.Select(static one => (one.Key, one.Value.Claims.AsEnumerable())));

    /// <summary>Whether the cluster has these changes of the claims. An interrupted run's last request may have added others.</summary>
    public bool Shows(Dictionary<string, string?> claims) => claims.All(claim => State.Settings.ContainsKey(claim.Key) == (claim.Value is not null));

    /// <summary>The other file that declares what a change would change; null if there is none.</summary>
    public string? RivalOf(PlannedChange change) => change.Action == Add ? null : _others.GetValueOrDefault(Claims.On(change.Subject, change.Key));

    /// <summary>The rights, users, quotas and rules that the files give up, but that stay for the sake of another file.</summary>
    public IEnumerable<string> Kept()
    {
        HashSet<ulong> dropped = [.. _owners.Keys.SelectMany(RecordOf).Where(_others.ContainsKey)];
        dropped.ExceptWith(_owners.Values.SelectMany(static file => file.Claims));
        return from one in dropped.Count == 0 ? [] : Revocable()
               let claim = Claims.On(one.Subject, one.Key)
               where dropped.Contains(claim)
               select $"{one.Subject} stays, because the owner {_others[claim]} declares it too.";
    }

    /// <summary>
    /// Warns of files that seem to have been applied before, but have no record. Apache Kafka loses the record if a tool
    /// replaces all cluster-wide settings.
    /// </summary>
    public IEnumerable<string> Unrecorded() =>
        from file in _owners
        where RecordOf(file.Key).Count == 0
        where Revocable().Select(static one => Claims.On(one.Subject, one.Key))
            .Any(claim => file.Value.Claims.Contains(claim) && !_others.ContainsKey(claim))
        select $"The cluster has no record of {file.Value.Path}, so users and rights that were deleted from that file stay. "
            + "If it was applied before, compare it with the output of 'barnabas export'.";

    /// <summary>The teams of the files that another owner has declared, each with that owner.</summary>
    public IEnumerable<(Subject Team, string Owner)> TakenTeams() =>
        from team in _files.Prefixes.Select(TeamOf)
        where _others.ContainsKey(Claims.On(team))
        select (team, _others[Claims.On(team)]);

    /// <summary>
    /// The files that give up so much that they may be cut off, or be mistaken for another file with their name. Each kind of
    /// subject counts by itself too, because a file that is cut off loses whole sections.
    /// </summary>
    public IEnumerable<(string Path, string Owner, int Dropped, int Owned)> Shrunken()
    {
        HashSet<ulong> declared = [.. _owners.Values.SelectMany(static file => file.Claims)];
        var teams = (State.Acls ?? []).Select(static acl => acl.ResourceName).Where(static name => name.EndsWith('.')).Distinct().Select(TeamOf);
        var present = Revocable().Concat(teams.Select(static team => (Subject: team, Key: "")))
            .Select(static one => (one.Subject, Claim: Claims.On(one.Subject, one.Key)))
            .Where(one => !_others.ContainsKey(one.Claim))
            .ToList();
        foreach (var (owner, file) in _owners)
        {
            HashSet<ulong> record = RecordOf(owner);
            var owned = present.Where(one => record.Contains(one.Claim))
                .GroupBy(static one => one.Subject, (subject, claims) => (subject.Kind, IsDropped: !claims.Any(one => declared.Contains(one.Claim))))
                .ToList();
            int dropped = owned.Count(static one => one.IsDropped);
            var kinds = owned.GroupBy(static one => one.Kind, static one => one.IsDropped);
            if (IsTooMuch(dropped, owned.Count, least: 1)
                || kinds.Any(static kind => IsTooMuch(kind.Count(static isDropped => isDropped), kind.Count(), kind.Key == Subject.TeamKind ? 1 : 2)))
            {
                yield return (file.Path, owner, dropped, owned.Count);
            }
        }

        static bool IsTooMuch(int dropped, int owned, int least) => dropped >= least && (dropped == owned || dropped > Math.Max(Few, owned / 2));
    }

    /// <summary>The number of ACLs that the plan removes from the teams' prefixes, although no file has declared them.</summary>
    public int CountForeignAcls()
    {
        HashSet<ulong> own = [.. _owners.Keys.SelectMany(RecordOf)];
        return Plan.WithdrawnAcls.Count(acl => !own.Contains(Claims.On(Subject.Acl(acl))));
    }

    /// <summary>In the order in which they are made.</summary>
    public List<PlannedChange> Changes() =>
    [
        .. Plan.Rules.Select(rule => Setting(Subject.Rule(rule.Key), rule, State.Settings.GetValueOrDefault(rule.Key), label: "")),
        .. from topic in Plan.TopicSettings
           from pair in topic.Value
           select Setting(Subject.Topic(topic.Key), pair, State.Topics[topic.Key].ValueOf(pair.Key), $"{pair.Key}: ") with { Action = Change },
        .. Plan.NewTopics.Select(static topic => new PlannedChange(Add, Subject.Topic(topic.Name), string.Join(' ', topic.Configs
            .OrderBy(static pair => pair.Key, StringComparer.Ordinal).Select(static pair => (pair.Key, pair.Value))
            .Prepend((Key: "replicas", Value: $"{topic.ReplicationFactor}")).Prepend((Key: "partitions", Value: $"{topic.Partitions}"))
            .Where(static pair => pair.Value != "").Select(static pair => $"{pair.Key}={pair.Value}")))),
        .. Plan.GrownTopics.Select(topic =>
            new PlannedChange(Change, Subject.Topic(topic.Name), $"partitions: {State.Topics[topic.Name].Partitions} -> {topic.Partitions}")),
        .. Plan.NewAcls.Select(static acl => new PlannedChange(Add, Subject.Acl(acl))),
        .. from entity in Plan.Quotas.Changes
           from pair in entity.Value
           select Setting(Subject.Quota(entity.Key), pair, Plan.Quotas.ValueOf(entity.Key, pair.Key), $"{pair.Key}: "),
        .. Plan.NewCredentials.Select(one => new PlannedChange(
            State.MechanismsOf(one.Name).Contains(one.Mechanism) ? Change : Add,
            Subject.User(one.Name),
            $"{DeclaredUser.NameOf(one.Mechanism)}: {(one.User.Password is null ? "a random password, because the file has none" : "the file's password")}")),
        .. Plan.DeletedTopics.Select(static name => new PlannedChange(Remove, Subject.Topic(name))),
        .. Plan.WithdrawnCredentials.Select(static one => new PlannedChange(Remove, Subject.User(one.Name), DeclaredUser.NameOf(one.Mechanism))),
        .. Plan.WithdrawnAcls.Select(static acl => new PlannedChange(Remove, Subject.Acl(acl))),
    ];

    private static Subject TeamOf(string prefix) => Subject.Team(prefix[..^1]);

    private static PlannedChange Setting(Subject subject, KeyValuePair<string, string?> change, string? before, string label) => (before, change.Value) switch
    {
        (null, { } after) => new(Add, subject, label + after, change.Key),
        (_, null) => new(Remove, subject, $"{label}{before} -> default", change.Key),
        (_, var after) => new(Change, subject, $"{label}{before} -> {after}", change.Key),
    };

    /// <summary>Brokers describe a value as they have parsed it, such as 0.5 for 0.50.</summary>
    private static string Meaning(string key, string value)
    {
        if (TopicRule.IsKey(key))
        {
            // An exemption is an administrator's, and ends only when the rule changes.
            return new TopicRule("rule", value).TextWith([]);
        }

        return decimal.TryParse(value, NumberStyles.Float, CultureInfo.InvariantCulture, out decimal number)
            ? number.ToString("G29", CultureInfo.InvariantCulture)
            : string.Join(',', value.ToUpperInvariant().Split(',', StringSplitOptions.TrimEntries).Distinct());
    }

    private HashSet<ulong> RecordOf(string owner) => _claims.ByOwner.GetValueOrDefault(owner) ?? [];

    private IEnumerable<(Subject Subject, string Key)> Revocable() =>
    [
        .. (State.Acls ?? []).Select(static acl => (Subject.Acl(acl), "")),
        .. State.Users.Keys.Select(static user => (Subject.User(user), "")),
        .. State.Quotas.SelectMany(static entity => entity.Value.Keys, static (entity, key) => (Subject.Quota(entity.Key), key)),
        .. State.Settings.Keys.Where(TopicRule.IsKey).Select(static key => (Subject.Rule(key), key)),
    ];

    private void AdoptSpellings()
    {
        foreach (var (subject, settings) in _files.Declaration.Settings)
        {
            foreach (var (key, value) in settings.ToArray())
            {
                if (State.SettingsOf(subject)?.GetValueOrDefault(key) is { } present && present != value && Meaning(key, present) == Meaning(key, value))
                {
                    settings[key] = present;
                }
            }
        }
    }
}
