using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Configs;

/// <summary>The values that topics inherit, as this controller sees them. Computed on first use. Owned by the controller's loop.</summary>
internal sealed class TopicDefaults(IConfigValidator validator)
{
    private ConfigurationsImage? _source;
    private Dictionary<string, string?> _values = [];

    public Func<string, string?> In(MetadataImage image) => key =>
    {
        if (!ReferenceEquals(_source, image.Configurations))
        {
            _source = image.Configurations;
            _values = validator.DescribeTopic(_source, ConfigurationsImage.NoValues)
                .ToDictionary(static entry => entry.Name, static entry => entry.Value);
        }

        return _values.GetValueOrDefault(key) ?? validator.Default(ConfigResourceType.Topic, key);
    };
}
