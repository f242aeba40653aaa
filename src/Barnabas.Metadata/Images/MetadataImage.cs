namespace Barnabas.Metadata.Images;

/// <summary>
/// The metadata of the whole cluster as of one offset of the metadata log. Immutable; a new image shares everything that did not change with the old
/// one. Only <see cref="MetadataDelta.Apply"/> creates images, and nothing else changes metadata.
/// </summary>
internal sealed record MetadataImage(
    MetadataProvenance Provenance,
    FeaturesImage Features,
    ClusterImage Cluster,
    TopicsImage Topics,
    ConfigurationsImage Configurations,
    ClientQuotasImage ClientQuotas,
    ProducerIdsImage ProducerIds,
    AclsImage Acls,
    ScramImage Scram,
    DelegationTokensImage DelegationTokens)
{
    public static MetadataImage Empty { get; } = new(
        MetadataProvenance.Empty,
        FeaturesImage.Empty,
        ClusterImage.Empty,
        TopicsImage.Empty,
        ConfigurationsImage.Empty,
        ClientQuotasImage.Empty,
        ProducerIdsImage.Empty,
        AclsImage.Empty,
        ScramImage.Empty,
        DelegationTokensImage.Empty);

    public bool IsEmpty => Provenance.LastOffset < 0;
}
