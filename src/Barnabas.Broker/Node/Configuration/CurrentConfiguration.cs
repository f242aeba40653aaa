using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The broker's current configuration: its file, overridden by the dynamic values in the metadata. Written by the metadata loop, read by any thread.
/// </summary>
internal sealed class CurrentConfiguration(BrokerConfiguration initial) : IMetadataPublisher
{
    private volatile BrokerConfiguration _value = initial;
    private volatile bool _isMetadataUnverified;

    /// <summary>Raised on the metadata loop after each dynamic change, for components that cannot read <see cref="Value"/> each time they need it.</summary>
    public event Action<BrokerConfiguration>? Changed;

    public BrokerConfiguration Value => _value;

    /// <summary>Returns why the running broker could not apply a dynamic change; null if it could.</summary>
    internal Func<BrokerConfiguration, string?> ErrorOf { get; set; } = static _ => null;

    internal Func<string, MetadataImage, bool>? PausesCleanup { get; init; }

    /// <summary>Whether this broker's defaults would let a protected topic keep less. Set during the start.</summary>
    internal Func<string, bool>? EndangersTopic { get; set; }

    /// <summary>Changes when <see cref="PausesCleanup"/> may answer differently for the same metadata.</summary>
    internal Func<int>? PauseRevision { get; init; }

    /// <summary>Whether this node has had metadata that its leader lacks. The node then deletes nothing by settings that may be outdated.</summary>
    internal bool IsMetadataUnverified
    {
        get => _isMetadataUnverified;
        set => _isMetadataUnverified = value;
    }

    /// <summary>Whether retention, compaction and the removal of leftovers are paused for all topics.</summary>
    internal bool IsCleanupPaused => _isMetadataUnverified || _value.TopicDefaults.Log.IsCleanupPaused;

    public void OnMetadataChange(MetadataChange change)
    {
        if (change.Delta.Configurations?.ChangedResources.Any(static resource => resource.Type == ConfigResourceType.Broker) == true)
        {
            var configurations = change.Image.Configurations;
            _value = _value.WithDynamic(configurations.Of(ConfigResource.ClusterDefault), configurations.Of(ConfigResource.Broker(_value.NodeId)));
            if (change.Delta.Configurations.ReconfiguresBrokers)
            {
                Changed?.Invoke(_value);
            }
        }
    }

    /// <summary>The settings for this broker's replicas of a topic. Called on the metadata loop.</summary>
    internal TopicConfiguration ForReplicas(string topic, MetadataImage image)
    {
        bool pausesCleanup = _isMetadataUnverified || PausesCleanup?.Invoke(topic, image) == true || EndangersTopic?.Invoke(topic) == true;
        return _value.ForReplicas(topic, image.Configurations.OfTopic(topic), pausesCleanup);
    }

    /// <exception cref="BrokerStartException">A dynamic value asks for protection that this node cannot give.</exception>
    internal void RequireProtection()
    {
        if (_value.ErrorOfStoredValues() is { } error)
        {
            throw new BrokerStartException(error);
        }
    }
}
