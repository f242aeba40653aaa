using Barnabas.Metadata.Images;

namespace Barnabas.Tools.Kubernetes;

/// <summary>
/// Which settings a release changes: those that it declares get its values, and those that it no longer declares get back what
/// they had before. All others were made by hand, and stay. Pure.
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
                Declared.Add(known ?? new OwnedSetting(topic, key, ValueOf(topic, key), IsOriginal: !Exists(topic)));
                Change(topic, key, value);
            }
        }

        // A topic outlives its declaration, and so must the retention and the cleanup policy that it was created with.
        foreach (OwnedSetting setting in earlier.Values.Where(setting => !setting.IsOriginal || declared.ContainsKey(setting.Topic)))
        {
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

    /// <summary>For each topic that exists, the values to set. Null deletes one.</summary>
    public Dictionary<string, Dictionary<string, string?>> Changes { get; } = [];
}
