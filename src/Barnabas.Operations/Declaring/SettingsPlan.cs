namespace Barnabas.Operations.Declaring;

/// <summary>
/// Which settings a declaration changes: those that it declares get its values, and those that it no longer declares get back what
/// they had before. What was set by hand stays. Pure.
/// </summary>
internal sealed class SettingsPlan
{
    /// <summary>Stands for the cluster-wide settings among the topics' names.</summary>
    public const string Cluster = "";

    private readonly Func<string, IReadOnlyDictionary<string, string>?> _settingsOf;

    /// <param name="settingsOf">Returns the present settings of a subject, or null if it does not exist.</param>
    /// <param name="owned">What was declared earlier.</param>
    /// <param name="declared">The settings of each declared subject, also of one that has none.</param>
    public SettingsPlan(
        Func<string, IReadOnlyDictionary<string, string>?> settingsOf, OwnedSetting[] owned, Dictionary<string, Dictionary<string, string>> declared)
    {
        _settingsOf = settingsOf;
        var earlier = owned.Where(setting => Exists(setting.Subject)).ToDictionary(static setting => (setting.Subject, setting.Key));
        foreach (var (subject, settings) in declared)
        {
            foreach (var (key, value) in settings)
            {
                earlier.Remove((subject, key), out OwnedSetting? known);
                string? present = ValueOf(subject, key);
                Declared.Add(known is not null && known.Explains(present)
                    ? known with { Value = value, Replaced = present == value ? null : present }
                    : new OwnedSetting(subject, key, present, value, Replaced: null));
                Change(subject, key, value);
            }
        }

        foreach (OwnedSetting setting in earlier.Values.Where(setting => setting.Explains(ValueOf(setting.Subject, setting.Key))))
        {
            // A topic outlives its declaration, and so must its retention and its cleanup policy.
            if (!declared.ContainsKey(setting.Subject))
            {
                Abandoned.Add(setting);
                continue;
            }

            Withdrawn.Add(setting);
            Change(setting.Subject, setting.Key, setting.Before);
        }

        bool Exists(string subject) => settingsOf(subject) is not null;

        void Change(string subject, string key, string? value)
        {
            if (Exists(subject) && value != ValueOf(subject, key))
            {
                Changes.TryAdd(subject, []);
                Changes[subject][key] = value;
            }
        }
    }

    public List<OwnedSetting> Declared { get; } = [];

    /// <summary>Owned until they have been taken back.</summary>
    public List<OwnedSetting> Withdrawn { get; } = [];

    /// <summary>Those of topics that are no longer declared, which stay.</summary>
    public List<OwnedSetting> Abandoned { get; } = [];

    /// <summary>For each subject that exists, the values to set. Null deletes one.</summary>
    public Dictionary<string, Dictionary<string, string?>> Changes { get; } = [];

    /// <summary>The value before the changes.</summary>
    public string? ValueOf(string subject, string key) => _settingsOf(subject)?.GetValueOrDefault(key);
}
