namespace Barnabas.Storage.Configuration;

/// <summary><c>cleanup.policy</c>: either, both or neither may be set.</summary>
[Flags]
internal enum CleanupPolicy : byte
{
    None = 0,
    Delete = 1,
    Compact = 2,
}
