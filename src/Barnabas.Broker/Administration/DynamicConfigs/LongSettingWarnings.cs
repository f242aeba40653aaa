using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>Warns about settings above the <see cref="StringLimit"/>, which earlier releases accepted. Called by the metadata loop.</summary>
internal sealed partial class LongSettingWarnings(ILogger logger) : IMetadataPublisher
{
    public void OnMetadataChange(MetadataChange change)
    {
        foreach (ConfigResource resource in change.Delta.Configurations?.ChangedResources ?? [])
        {
            foreach ((string key, string value) in change.Image.Configurations.Of(resource))
            {
                if (StringLimit.IsExceededBy(resource.Name) || StringLimit.IsExceededBy(key) || StringLimit.IsExceededBy(value))
                {
                    LogTooLong(StringLimit.Shorten(key), resource.Type, StringLimit.Shorten(resource.Name));
                }
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The setting {Key} of {Type} '{Name}' has a name or value above 32767 bytes, so Apache Kafka cannot read this cluster's metadata. "
            + "Delete the setting with barnabas configs --alter --delete-config, using the names as they are shown here")]
    private partial void LogTooLong(string key, ConfigResourceType type, string name);
}
