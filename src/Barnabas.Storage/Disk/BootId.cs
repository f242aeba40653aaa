using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Security.Cryptography;
using System.Text;
using Microsoft.Win32;

namespace Barnabas.Storage.Disk;

/// <summary>Tells the runs of the operating system apart, without a clock. Stateless.</summary>
internal static partial class BootId
{
    /// <summary>Returns an id that this name never gets again once the machine has restarted.</summary>
    /// <exception cref="IOException">The system has none.</exception>
    public static Guid For(string name) =>
        Guid.TryParse(Read(name), out Guid id) && id != Guid.Empty ? id : throw new IOException("The system reports no boot id.");

    private static string? Read(string name)
    {
        if (OperatingSystem.IsWindows())
        {
            return ReadOnWindows(name);
        }

        return OperatingSystem.IsMacOS() ? ReadOnMacOS() : File.ReadAllText("/proc/sys/kernel/random/boot_id");
    }

    /// <summary>A volatile key exists only in memory. Each name has its own value, so brokers do not race for one.</summary>
    [SupportedOSPlatform("windows")]
    private static string ReadOnWindows(string name)
    {
        using RegistryKey key = Registry.CurrentUser.CreateSubKey(@"Software\BarnabasBoot", writable: true, RegistryOptions.Volatile);
        if (key.GetValue(name) is not string id)
        {
            id = RandomNumberGenerator.GetHexString(32);
            key.SetValue(name, id);
        }

        return id;
    }

    private static string? ReadOnMacOS()
    {
        byte[] text = new byte[64];
        nuint length = (nuint)text.Length;
        return Sysctl("kern.bootsessionuuid", text, ref length, 0, 0) == 0 ? Encoding.ASCII.GetString(text).TrimEnd('\0') : null;
    }

    [LibraryImport("libc", EntryPoint = "sysctlbyname", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Sysctl(string name, Span<byte> value, ref nuint length, nint newValue, nuint newLength);
}
