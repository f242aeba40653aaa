using System.Collections.Immutable;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;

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
            _values = Describe(_source);
        }

        return ValueOf(_values, key);
    };

    /// <summary>Judges new settings of all brokers, or of one, as a change of each topic that inherits them.</summary>
    public ApiError CheckChange(MetadataImage image, ConfigResource brokers, ImmutableSortedDictionary<string, string> settings)
    {
        TopicRules rules = TopicRules.Of(image);
        if (rules.IsEmpty)
        {
            return ApiError.None;
        }

        var shared = brokers == ConfigResource.ClusterDefault ? ConfigurationsImage.NoValues : image.Configurations.Of(ConfigResource.ClusterDefault);
        Dictionary<string, string?> present = Under(image.Configurations.Of(brokers)), changed = Under(settings);
        Func<string, string?> before = key => ValueOf(present, key), after = key => ValueOf(changed, key);
        if (changed.Keys.All(key => before(key) == after(key)))
        {
            return ApiError.None;
        }

        return image.Topics.ById.Values.Select(topic => TopicShape.Of(image, topic))
            .Select(shape => rules.CheckChange(shape with { Defaults = before }, shape with { Defaults = after }))
            .FirstOrDefault(static error => error.IsFailure, ApiError.None);

        // This controller's own dynamic settings would hide those of other brokers.
        Dictionary<string, string?> Under(ImmutableSortedDictionary<string, string> own)
        {
            var all = shared.SetItems(own);
            var values = Describe(new ConfigurationsImage(image.Configurations.Resources.Clear().SetItem(ConfigResource.ClusterDefault, all)));
            values[Retention.LateRecords] = all.GetValueOrDefault(Retention.LateRecords);
            return values;
        }
    }

    private Dictionary<string, string?> Describe(ConfigurationsImage configurations) =>
        validator.DescribeTopic(configurations, ConfigurationsImage.NoValues, defaultMinInSync: null)
            .ToDictionary(static entry => entry.Name, static entry => entry.Value);

    private string? ValueOf(Dictionary<string, string?> values, string key) =>
        values.TryGetValue(key, out string? value) ? value : validator.Default(ConfigResourceType.Topic, key);
}
