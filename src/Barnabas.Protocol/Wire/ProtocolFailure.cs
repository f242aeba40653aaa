namespace Barnabas.Protocol.Wire;

/// <summary>The reason why bytes are not a message, or why a message cannot be encoded.</summary>
public enum ProtocolFailure
{
    /// <summary>A field, or the length or count that it claims, extends beyond the end of the bytes.</summary>
    LengthBeyondEnd,

    /// <summary>A length or count is below -1, or -1 where null is not allowed.</summary>
    NegativeLength,

    /// <summary>A string is longer than 32,767 bytes in UTF-8, or a request has too many elements.</summary>
    LengthTooLarge,

    /// <summary>The message is not defined in this version.</summary>
    UnknownVersion,

    /// <summary>Bytes remain after the end of the message.</summary>
    TrailingBytes,

    /// <summary>A field is null that must not be null in this version.</summary>
    NullForNonNullable,

    /// <summary>A string is not valid UTF-8.</summary>
    InvalidUtf8,

    /// <summary>A varint has more than 5 bytes, or a varlong more than 10.</summary>
    VarintTooLong,

    /// <summary>The value of a tagged field is shorter or longer than its length says.</summary>
    TaggedFieldLength,

    /// <summary>A field that this version does not have, and that must not be dropped, has a value other than its default.</summary>
    FieldNotInVersion,
}
