namespace Barnabas.Tests;

/// <summary>The calls that change a disk.</summary>
internal enum StepKind
{
    Create,
    Write,
    SetLength,
    Rename,
    Delete,
    SyncFile,
    SyncDirectory,
}
