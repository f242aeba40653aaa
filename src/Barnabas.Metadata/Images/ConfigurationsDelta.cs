using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Changes to dynamic configuration. Owned by whoever owns the <see cref="MetadataDelta"/>.</summary>
internal sealed class ConfigurationsDelta(ConfigurationsImage image)
{
    /// <summary>The balancer keeps its journal in cluster-wide settings whose names begin with this.</summary>
    internal const string JournalPrefix = "barnabas.balancer.journal.";

    private readonly Dictionary<ConfigResource, ImmutableSortedDictionary<string, string>> _resources = [];

    /// <summary>The resources that changed.</summary>
    public IReadOnlyCollection<ConfigResource> ChangedResources => _resources.Keys;

    /// <summary>Whether brokers have something to apply. The journal changes every few seconds, and configures nothing.</summary>
    internal bool ReconfiguresBrokers { get; private set; }

    internal void Replay(ConfigRecord record)
    {
        var resource = new ConfigResource((ConfigResourceType)record.ResourceType, record.ResourceName);
        ReconfiguresBrokers |=
            resource.Type == ConfigResourceType.Broker && !record.Name.StartsWith(JournalPrefix, StringComparison.Ordinal);
        ImmutableSortedDictionary<string, string> values = Of(resource);
        _resources[resource] = record.Value is null ? values.Remove(record.Name) : values.SetItem(record.Name, record.Value);
    }

    internal void RemoveAll(ConfigResource resource)
    {
        if (!Of(resource).IsEmpty)
        {
            _resources[resource] = ConfigurationsImage.NoValues;
            ReconfiguresBrokers |= resource.Type == ConfigResourceType.Broker;
        }
    }

    internal ConfigurationsImage Apply()
    {
        ImmutableDictionary<ConfigResource, ImmutableSortedDictionary<string, string>>.Builder resources = image.Resources.ToBuilder();
        foreach ((ConfigResource resource, ImmutableSortedDictionary<string, string> values) in _resources)
        {
            if (values.IsEmpty)
            {
                resources.Remove(resource);
            }
            else
            {
                resources[resource] = values;
            }
        }

        return new ConfigurationsImage(resources.ToImmutable());
    }

    private ImmutableSortedDictionary<string, string> Of(ConfigResource resource) =>
        _resources.TryGetValue(resource, out var changed) ? changed : image.Of(resource);
}
