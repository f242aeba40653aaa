namespace Barnabas.Metadata.Control.Topics;

/// <summary>How a partition's leader may be chosen.</summary>
internal enum Election
{
    /// <summary>Keep the leader if it is alive. Otherwise choose any live member of the ISR, or of the ELR if the ISR is empty.</summary>
    Online,

    /// <summary>Like <see cref="Online"/>, but the preferred replica takes over from any other if it is eligible.</summary>
    Preferred,

    /// <summary>Like <see cref="Online"/>, but if that finds no leader, choose the live replica with the best log, even though records may be lost.</summary>
    Unclean,
}
