namespace Barnabas.Client.Producing.Transactions;

/// <summary>Identifies one transaction of a producer. The lock of its <see cref="TransactionManager"/> guards it.</summary>
internal sealed class TransactionHandle
{
    /// <summary>The step whose caller has stopped waiting. The next call of the same kind gets its outcome.</summary>
    public (TransactionPhase Phase, Task Step)? Unheard { get; set; }
}
