using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Errors;

/// <summary>An operation failed, either on a broker or in the client. <see cref="Code"/> tells why, as one of Kafka's error codes.</summary>
public class KafkaException : Exception
{
    public KafkaException(ErrorCode code, string? message = null, Exception? innerException = null)
        : base(message ?? ErrorTable.Get(code).Message, innerException) => Code = code;

    public ErrorCode Code { get; }

    /// <summary>Whether the same call may succeed later.</summary>
    public bool IsRetriable => ErrorTable.Get(Code).IsRetriable;

    /// <summary>Whether the client has become unusable and must be closed.</summary>
    public virtual bool IsFatal => ErrorTable.Get(Code).IsFatal;

    /// <summary>Whether a broker has refused this very record, and not just the batch that it was in.</summary>
    internal bool NamesRecord { get; init; }

    /// <summary>
    /// Wraps this failure in a new exception that can be thrown to another caller. Overridden to keep the type, if callers catch the exception by type.
    /// </summary>
    internal virtual KafkaException Told(string message) => new(Code, message, this);
}
