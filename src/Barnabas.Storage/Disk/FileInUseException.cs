namespace Barnabas.Storage.Disk;

/// <summary>Windows or a share kept refusing an operation because a file is open. Nothing was changed, and nothing is wrong with the disk.</summary>
internal sealed class FileInUseException(string path, Exception refusal) : IOException(
    $"{path} is in use or protected: {refusal.Message.TrimEnd('.')}. If this persists, check the permissions, and exclude the data directories from "
    + "virus scanners, search indexers and backup programs.",
    refusal);
