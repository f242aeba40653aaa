using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;

namespace Barnabas.Protocol.Wire;

/// <summary>
/// Bytes are not the message that they should be, or a message cannot be encoded in a version. A peer's message is refused in this way before any
/// memory is allocated for what it claims to contain. Immutable.
/// </summary>
public sealed class ProtocolException : Exception
{
    public ProtocolException(ProtocolFailure failure, string message, string? field = null, int position = -1)
        : base(message)
    {
        Failure = failure;
        Field = field;
        Position = position;
    }

    public ProtocolFailure Failure { get; }

    /// <summary>The name of the message or field in the definitions, if it is known.</summary>
    public string? Field { get; }

    /// <summary>The position in the decoded bytes, or -1 when encoding.</summary>
    public int Position { get; }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static void ThrowIfUnknownVersion(string message, short version, short lowest, short highest)
    {
        if (version < lowest || version > highest)
        {
            ThrowUnknownVersion(message, version, lowest, highest);
        }
    }

    [DoesNotReturn]
    public static void ThrowUnknownVersion(string message, short version, short lowest, short highest) => throw new ProtocolException(
        ProtocolFailure.UnknownVersion,
        $"{message} has versions {lowest} to {highest}, not {version}.",
        message);

    /// <summary>Reports a value that would be lost because <paramref name="version"/> does not have the field.</summary>
    [DoesNotReturn]
    public static void ThrowFieldNotInVersion(string field, short version) => throw new ProtocolException(
        ProtocolFailure.FieldNotInVersion,
        $"{field} has a value, but version {version} has no such field.",
        field);

    [DoesNotReturn]
    internal static void ThrowTooManyElements(string field, long count, long limit, int position) => throw new ProtocolException(
        ProtocolFailure.LengthTooLarge,
        $"{field} at byte {position} brings the request to {count} elements, but the limit is {limit}: split it into several requests.",
        field,
        position);

    internal static ProtocolException NullWhenEncoding(string field) => new(
        ProtocolFailure.NullForNonNullable,
        $"{field} is null, which this version cannot represent.",
        field);

    internal static ProtocolException StringTooLong(string field, int length, int position = -1) => new(
        ProtocolFailure.LengthTooLarge,
        $"{field} is {length} bytes long in UTF-8, but Kafka allows at most {StringLimit.MaxBytes} bytes in a string.",
        field,
        position);
}
