using System.Security.AccessControl;
using System.Security.Principal;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary>Creates files and folders that only their owner can read, and never replaces one. Created for one run.</summary>
internal sealed class NewFiles
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly Stack<Action> _undo = new();

    /// <summary>If <paramref name="write"/> fails, everything that it has created is removed.</summary>
    public static void AllOrNone(Action<NewFiles> write)
    {
        var files = new NewFiles();
        try
        {
            try
            {
                write(files);
            }
            catch
            {
                while (files._undo.TryPop(out Action? undo))
                {
                    undo();
                }

                throw;
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"The cluster's files cannot be written: {e.Message}", e);
        }
    }

    /// <summary>Takes a new or an empty folder.</summary>
    public void AddFolder(string path)
    {
        var folder = new DirectoryInfo(path);
        if (File.Exists(path) || (folder.Exists && folder.EnumerateFileSystemInfos().Any()))
        {
            throw new ToolException($"{path} exists and is not an empty directory, and this command overwrites nothing.");
        }

        if (!folder.Exists)
        {
            folder.Create();
            _undo.Push(folder.Delete);
        }

        if (OperatingSystem.IsWindows())
        {
            using var user = WindowsIdentity.GetCurrent();
            var inherited = InheritanceFlags.ContainerInherit | InheritanceFlags.ObjectInherit;
            var security = new DirectorySecurity();
            security.SetAccessRuleProtection(isProtected: true, preserveInheritance: false);
            security.AddAccessRule(
                new FileSystemAccessRule(user.User!, FileSystemRights.FullControl, inherited, PropagationFlags.None, AccessControlType.Allow));
            folder.SetAccessControl(security);
        }
        else
        {
            folder.UnixFileMode = OwnerOnly | UnixFileMode.UserExecute;
        }
    }

    /// <summary>Adds a folder that other code fills.</summary>
    public void AddFolder(string path, Action<string> fill)
    {
        AddFolder(path);
        _undo.Push(() => Array.ForEach(Directory.GetFiles(path), File.Delete));
        fill(path);
    }

    public void Add(string folder, string name, string text)
    {
        string path = Path.Combine(folder, name);
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = OwnerOnly;
        }

        using var writer = new StreamWriter(path, options);
        _undo.Push(() => File.Delete(path));
        writer.Write(text);
    }
}
