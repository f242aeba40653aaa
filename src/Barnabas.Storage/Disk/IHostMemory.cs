namespace Barnabas.Storage.Disk;

/// <summary>
/// Named memory that outlasts a process, but not its machine's power. A block has every write or is gone as a whole.
/// Every failure is an <see cref="IOException"/>.
/// </summary>
internal interface IHostMemory
{
    /// <summary>Returns what an earlier process has left under a name, or null.</summary>
    byte[]? Read(string name);

    /// <summary>Creates an empty block in the place of any that has the name. It can only grow.</summary>
    IDiskFile Create(string name);

    void Delete(string name);

    /// <summary>Marks one block as in use, and deletes those with the prefix that have not been for a week.</summary>
    void Tidy(string prefix, string inUse);
}
