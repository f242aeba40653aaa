using Barnabas.Schemas.Registry;

namespace Barnabas.Cli.Restoring;

/// <summary>Follows one subject through the registry's records, and decides which versions come back. Does no I/O.</summary>
/// <param name="name">The subject.</param>
/// <param name="sinceMs">Versions that were deleted since then become live again. Null for those of the last deletion.</param>
internal sealed class SubjectHistory(SubjectName name, long? sinceMs)
{
    private readonly Dictionary<(int Version, int Id), SchemaVersion> _all = [];

    /// <summary>The versions whose deletion is undone.</summary>
    private readonly HashSet<(int Version, int Id)> _undone = [];
    private RegistryState _state = RegistryState.Empty;

    public bool IsEmpty => _all.Count == 0;

    /// <summary>The subject's own configuration, or the one that its deletion has removed.</summary>
    public ScopeConfig? Config { get; private set; }

    /// <summary>The subject's own mode before any import; null if it inherits its mode.</summary>
    public string? Mode { get; private set; }

    public void Add(long timestamp, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        Subject before = _state.Catalog[name];
        _state = _state.Apply(key, value, out _);
        Subject after = _state.Catalog[name];
        Config = _state.Settings.Configs.GetValueOrDefault(name) ?? (after.LiveCount == 0 ? Config : null);
        Mode = _state.Settings.Modes.GetValueOrDefault(name) is var mode && mode != RegistryMode.Import ? mode : Mode;
        if (before.Versions == after.Versions)
        {
            return;
        }

        after.Versions.ForEach(version => _all[KeyOf(version)] = version);
        if (after.LiveCount < before.LiveCount && !(timestamp < sinceMs))
        {
            _undone.RemoveWhere(_ => sinceMs is null);
            _undone.UnionWith(LiveOf(before).Except(LiveOf(after)));
        }
    }

    /// <summary>
    /// Returns what to import, so that every id resolves again. A version whose number another schema has taken gets the number 0.
    /// </summary>
    /// <param name="present">The versions that the registry has now.</param>
    public List<SchemaVersion> MissingFrom(IReadOnlyList<(int Version, int Id, bool IsLive)> present)
    {
        // The backup may not have the last deletion yet.
        HashSet<(int Version, int Id)> live = [.. LiveOf(_state.Catalog[name])];
        if (sinceMs is not null || live.All(one => present.Contains((one.Version, one.Id, true))))
        {
            live.UnionWith(_undone);
        }

        HashSet<int> numbers = [.. present.Select(static one => one.Version)];
        HashSet<int> ids = [.. present.Select(static one => one.Id)];

        // If producers have registered the subject again, no old version may become its latest.
        bool isNew = present.Any(one => one.IsLive && _all.Keys.Any(old => old.Version == one.Version && old.Id != one.Id));
        List<SchemaVersion> missing = [];
        foreach (SchemaVersion version in _all.Values.OrderByDescending(static version => version.Sequence))
        {
            bool isLive = live.Contains(KeyOf(version)) && !isNew;
            if (numbers.Add(version.Version) || (isLive && present.Contains((version.Version, version.Id, false))))
            {
                ids.Add(version.Id);
                missing.Add(version with { Deleted = !isLive });
            }
            else if (ids.Add(version.Id))
            {
                missing.Add(version with { Version = 0, Deleted = true });
            }
        }

        return [.. missing.OrderBy(static version => (version.Version == 0, version.Version, version.Id))];
    }

    private static (int Version, int Id) KeyOf(SchemaVersion version) => (version.Version, version.Id);

    private static IEnumerable<(int Version, int Id)> LiveOf(Subject subject) => subject.NewestFirst(includeDeleted: false).Select(KeyOf);
}
