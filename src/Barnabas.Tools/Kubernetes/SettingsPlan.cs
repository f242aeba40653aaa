using Barnabas.Metadata.Images;

namespace Barnabas.Tools.Kubernetes;

/// <summary>
/// Which settings a release changes: those that it declares get its values, and those that it no longer declares get back what
/// they had before. What was set by hand stays. Pure.
/// </summary>
internal sealed class SettingsPlan
{
    /// <summary>Stands for the cluster-wide settings among the topics' names.</summary>
    public const string Cluster = "";

    /// <param name="image">The cluster as it is.</param>
    /// <param name="owned">What earlier releases have declared.</param>
    /// <param name="declared">The settings of each declared topic, also of one that has none.</param>
    public SettingsPlan(MetadataImage image, OwnedSetting[] owned, Dictionary<string, Dictionary<string, string>> declared)
    {
        var earlier = owned.Where(setting => Exists(setting.Topic)).ToDictionary(static setting => (setting.Topic, setting.Key));
        foreach (var (topic, settings) in declared)
        {
            foreach (var (key, value) in settings)
            {
                earlier.Remove((topic, key), out OwnedSetting? known);
                string? present = ValueOf(topic, key);
                Declared.Add(known is not null && known.Explains(present)
                    ? known with { Value = value, Replaced = present == value ? null : present }
                    : new OwnedSetting(topic, key, present, value, Replaced: null));
                Change(topic, key, value);
            }
        }

        foreach (OwnedSetting setting in earlier.Values.Where(setting => setting.Explains(ValueOf(setting.Topic, setting.Key))))
        {
            // A topic outlives its declaration, and so must its retention and its cleanup policy.
            if (!declared.ContainsKey(setting.Topic))
            {
                Abandoned.Add(setting);
                continue;
            }

            Withdrawn.Add(setting);
            Change(setting.Topic, setting.Key, setting.Before);
        }

        bool Exists(string topic) => topic == Cluster || image.Topics.Find(topic) is not null;

        string? ValueOf(string topic, string key) =>
            image.Configurations.Of(topic == Cluster ? ConfigResource.ClusterDefault : ConfigResource.Topic(topic)).GetValueOrDefault(key);

        void Change(string topic, string key, string? value)
        {
            if (Exists(topic) && value != ValueOf(topic, key))
            {
                Changes.TryAdd(topic, []);
                Changes[topic][key] = value;
            }
        }
    }

    public List<OwnedSetting> Declared { get; } = [];

    /// <summary>Owned until they have been taken back.</summary>
    public List<OwnedSetting> Withdrawn { get; } = [];

    /// <summary>Those of topics that are no longer declared, which stay.</summary>
    public List<OwnedSetting> Abandoned { get; } = [];

    /// <summary>For each topic that exists, the values to set. Null deletes one.</summary>
    public Dictionary<string, Dictionary<string, string?>> Changes { get; } = [];
}
