using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Reads a directory of a node that may be running.</summary>
internal static class LiveFiles
{
    /// <summary>Returns each file's content by its name. Even an idle node deletes notes and temporary files, so a file that vanishes is left out.</summary>
    public static Dictionary<string, byte[]> Read(IDisk disk, string directory)
    {
        Dictionary<string, byte[]> files = [];
        foreach (string name in disk.Files(directory))
        {
            try
            {
                files[name] = disk.ReadFile(Path.Combine(directory, name));
            }
            catch (FileNotFoundException)
            {
                continue;
            }
        }

        return files;
    }
}
