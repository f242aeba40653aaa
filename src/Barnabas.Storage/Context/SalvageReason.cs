namespace Barnabas.Storage.Context;

/// <summary>Why records were set aside. The names are the values of a metric's label.</summary>
internal enum SalvageReason
{
    /// <summary>The leader lacks records that this replica knows to be committed.</summary>
    Committed,

    /// <summary>The replica cannot tell whether they were committed, as is usual after a crash.</summary>
    Unconfirmed,

    /// <summary>Some of them have changed on the disk.</summary>
    Damaged,

    /// <summary>The replica cannot tell whether they were committed, and an unclean election has passed over them.</summary>
    Unclean,
}
