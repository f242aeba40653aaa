using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Errors;

/// <summary>
/// A transaction has failed. If the exception is not fatal, abort the transaction and begin another one; otherwise close the producer, because another one has
/// fenced it or the brokers no longer know it.
/// </summary>
public sealed class TransactionException : KafkaException
{
    private readonly bool _isFatal;

    internal TransactionException(ErrorCode code, string message, bool isFatal, Exception? innerException = null)
        : base(code, message, innerException) => _isFatal = isFatal;

    public override bool IsFatal => _isFatal;

    internal override KafkaException Told(string message) => new TransactionException(Code, message, _isFatal, this);
}
