using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Tools.Presenting;

/// <summary>A cell that people see with a unit, and that is a number in JSON.</summary>
internal readonly record struct ByteCount(long Bytes)
{
    public static ByteCount? Of(long? bytes) => bytes is { } known ? new ByteCount(known) : null;

    public override string ToString() => Wording.Size(Bytes);
}
