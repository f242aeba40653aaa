namespace Barnabas.Metadata.Images;

/// <summary>The first producer id that has not been allocated; -1 if none ever was. Immutable.</summary>
internal sealed record ProducerIdsImage(long NextProducerId)
{
    public static ProducerIdsImage Empty { get; } = new(-1);
}
