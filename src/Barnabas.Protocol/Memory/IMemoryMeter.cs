namespace Barnabas.Memory;

/// <summary>Is asked before a message that is read or written takes more memory.</summary>
internal interface IMemoryMeter
{
    /// <exception cref="MemoryLimitException">There is no room.</exception>
    void Reserve(long bytes);
}
