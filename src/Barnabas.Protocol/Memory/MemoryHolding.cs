namespace Barnabas.Memory;

/// <summary>The bytes that one owner holds for one use.</summary>
internal sealed record MemoryHolding(string Owner, MemoryUse Use, long Bytes);
