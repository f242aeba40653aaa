namespace Barnabas.Coordination.Sharing;

/// <summary>Why a share group is done with records that nobody has accepted.</summary>
internal enum GiveUpReason
{
    DeliveryLimit,
    Rejected,

    /// <summary>With <c>barnabas jobs give-up</c>.</summary>
    Operator,

    /// <summary>Retention or an operator has deleted them.</summary>
    Expired,
}
