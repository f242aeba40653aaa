namespace Barnabas.Storage.Segments;

/// <summary>What a <see cref="LogNote"/> says. N is its offset.</summary>
internal enum NoteKind
{
    /// <summary><c>topic-ID.deleted</c>: the topic of the directory, until <c>partition.metadata</c> is durable.</summary>
    Topic,

    /// <summary><c>N.after-BYTES.deleted</c>: the segment before segment N has exactly so many bytes, and is not sealed yet.</summary>
    After,

    /// <summary><c>N.cut.deleted</c>: the log is being cut at N.</summary>
    Cut,

    /// <summary><c>N.reset.deleted</c>: the log is being emptied, to begin at N.</summary>
    Reset,

    /// <summary><c>N.void.deleted</c>: what checkpoints say about offsets above N is out of date.</summary>
    Void,

    /// <summary><c>N.flushed.deleted</c>: the records below N are durable. For a log that has no checkpoint.</summary>
    Flushed,

    /// <summary>
    /// <c>N.resume-FROM-BYTES.deleted</c>: the segments before FROM are sealed, and the first BYTES of segment FROM are durable
    /// with their indexes, and end at N. The only note with content.
    /// </summary>
    Resume,

    /// <summary><c>N.unchecked.deleted</c>: a recovery has skipped records of segment N, and nothing has checked them since.</summary>
    Unchecked,

    /// <summary><c>N.gap-FROM-BYTES.deleted</c>: the log was cut at N, in a gap that begins after BYTES of segment FROM.</summary>
    Gap,

    /// <summary><c>N.start.deleted</c>: the log starts at N or later. For a tiered log, whose first segment does not tell.</summary>
    Start,

    /// <summary><c>0.lost.deleted</c>: the log may have lost records or stand in for a lost one, and has not caught up with a leader or the remote store.</summary>
    Lost,

    /// <summary><c>N.hole-FROM.deleted</c>: damage, and not compaction, has taken the offsets from FROM to below N.</summary>
    Hole,

    /// <summary><c>N.chain-FROM-BYTES.deleted</c>: the segments from FROM to N have no gaps between them, and BYTES below N.</summary>
    Chain,

    /// <summary>
    /// <c>N.below-EPOCH.deleted</c>: a leader has deleted the records below N, the last of which had that epoch. The checkpoint
    /// may not say so yet. The name has no epoch if that is not known.
    /// </summary>
    Below,

    /// <summary><c>N.committed.deleted</c>: the records below N are committed. For the metadata log.</summary>
    Committed,

    /// <summary><c>N.dropped-FROM-EPOCH.deleted</c>: the offsets from FROM to below N were deleted before their commit.</summary>
    Dropped,

    /// <summary>
    /// <c>N.emptied-FROM-EPOCH.deleted</c>: the log became empty at N, after a record of EPOCH or by that epoch's leader. Only
    /// the records below FROM were deleted on purpose, whatever the checkpoint says.
    /// </summary>
    Emptied,

    /// <summary><c>N.handover.deleted</c>: this replica led until a clean election began leader epoch N.</summary>
    Handover,

    /// <summary><c>N.aligned.deleted</c>: the leader of epoch N has continued this log, so no earlier election left records behind here.</summary>
    Aligned,

    /// <summary><c>home-ID.deleted</c>: the log directory in which the broker has created this log, or the metadata last had it.</summary>
    Home,

    /// <summary><c>N.moved.deleted</c>: this log has replaced its original while the broker led in epoch N. The metadata may not have that move.</summary>
    Moved,

    /// <summary><c>N.journal-ID</c>: the journal's entries with this id belong in segment N.</summary>
    Journal,

    /// <summary><c>N.released-ID</c>: the journal's entries with this id are obsolete, because segment N was sealed, cut or deleted.</summary>
    Released,

    /// <summary>
    /// <c>N.arrived-FROM-TIME.deleted</c>: segment N has taken records since FROM, and got late ones at TIME. For retention,
    /// no record from N on is older than TIME.
    /// </summary>
    Arrived,
}
