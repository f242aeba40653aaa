using Barnabas.Metadata.Features;

namespace Barnabas.Metadata.Images;

public sealed partial class FeaturesDelta
{
    /// <summary>The new metadata.version, or null if it did not change.</summary>
    public MetadataVersion? MetadataVersionChange =>
        _changes.TryGetValue(FeatureName.MetadataVersion, out short level) ? MetadataVersion.FromLevel(level) : null;
}
