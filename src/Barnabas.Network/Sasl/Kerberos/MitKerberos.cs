using System.Runtime.InteropServices;
using System.Text;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.Kerberos;

/// <summary>
/// Tells MIT Kerberos, which .NET uses on Linux, which keytab and ticket cache to use. .NET has no way to do that: it supports only the default credentials of
/// the process. Thread-safe.
/// </summary>
internal static unsafe partial class MitKerberos
{
    private const string Library = "libgssapi_krb5.so.2";
    private const string CoreLibrary = "libkrb5.so.3";
    private const int Initiate = 1;
    private const int Accept = 2;
    private const int MechanismStatus = 2;

    /// <summary>KRB5_FCC_NOFILE, which the library reports if it finds nothing to fill an empty cache with.</summary>
    private const uint NoCache = unchecked((uint)-1765328189);

    /// <summary>The object identifier 1.2.840.113554.1.2.2.</summary>
    private static ReadOnlySpan<byte> KerberosV5 => [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 0x01, 0x02, 0x02];

    /// <summary>The object identifier 1.2.840.113554.1.2.1.4, for the name of a service. Without a host, it stands for that service on all hosts.</summary>
    private static ReadOnlySpan<byte> ServiceName => [0x2A, 0x86, 0x48, 0x86, 0xF7, 0x12, 0x01, 0x02, 0x01, 0x04];

    public static bool IsInstalled => OperatingSystem.IsLinux() && NativeLibrary.TryLoad(Library, out _);

    /// <summary>Sets the path of krb5.conf for the whole process. Variables that are set through .NET do not reach native code.</summary>
    public static void UseConfiguration(string path) => _ = SetVariable("KRB5_CONFIG", path, overwrite: 1);

    /// <summary>Returns <c>default_realm</c> of krb5.conf; null if it has none.</summary>
    /// <exception cref="SettingException">The file is malformed.</exception>
    public static string? DefaultRealm()
    {
        if (InitContext(out nint context) is not 0 and var error)
        {
            throw new SettingException($"MIT Kerberos cannot read krb5.conf (error {error}): correct the file.");
        }

        string? realm = null;
        if (GetDefaultRealm(context, out nint text) == 0)
        {
            realm = Marshal.PtrToStringUTF8(text);
            FreeDefaultRealm(context, text);
        }

        FreeContext(context);
        return realm;
    }

    /// <summary>Sets the keytab with which the whole process accepts logins.</summary>
    public static void AcceptWith(string keytab) => _ = RegisterAcceptor(keytab);

    /// <summary>Sets the ticket cache of the calling thread; null restores the default.</summary>
    public static void UseCache(string? cache) => _ = SetCacheName(out _, cache, 0);

    /// <summary>Gets a ticket-granting ticket from the KDC unless the cache has a fresh one. Returns the reason if that fails, else null.</summary>
    public static string? FillCache(string cache, string keytab, string principal)
    {
        bool isFilled = TryAcquire(principal, [], Initiate, ["ccache", cache, "client_keytab", keytab], out nint credential, out uint minor);
        _ = ReleaseCredential(out _, ref credential);
        return isFilled ? null : minor == NoCache ? "the keytab has no key of this principal" : Describe(minor);
    }

    /// <summary>
    /// Checks that a client's first message has a ticket for the service of a principal, on any host. .NET accepts a ticket for every key in the keytab, and
    /// does not report which one it used. Returns the reason if the check fails, else null.
    /// </summary>
    public static string? CheckTicket(ReadOnlySpan<byte> message, string principal)
    {
        string service = principal.Split('/')[0];
        // Without a replay cache, because the login itself presents the same message again.
        if (!TryAcquire(service, service == principal ? [] : ServiceName, Accept, ["rcache", "none:"], out nint credential, out uint minor))
        {
            return Describe(minor);
        }

        fixed (byte* bytes = message)
        {
            nint context = 0;
            uint major = AcceptContext(out minor, ref context, credential, new((nuint)message.Length, (nint)bytes), 0, 0, 0, out Sized reply, 0, 0, 0);
            string? reason = major == 0 ? null : minor == 0 ? "the message is not a Kerberos ticket" : Describe(minor);
            _ = ReleaseBuffer(out _, ref reply);
            _ = DeleteContext(out _, ref context, 0);
            _ = ReleaseCredential(out _, ref credential);
            return reason;
        }
    }

    /// <summary>
    /// Gets a credential, which the caller releases. An empty type means the name of a principal; the settings are keys and values alternating.
    /// </summary>
    private static bool TryAcquire(string owner, ReadOnlySpan<byte> nameType, int usage, string[] settings, out nint credential, out uint minor)
    {
        byte[] nameBytes = Encoding.UTF8.GetBytes(owner);
        nint[] pairs = [.. settings.Select(Marshal.StringToCoTaskMemUTF8)];
        nint name = 0;
        credential = 0;
        try
        {
            fixed (byte* nameText = nameBytes, typeBytes = nameType, kerberos = KerberosV5)
            fixed (nint* store = pairs)
            {
                Counted type = new((uint)nameType.Length, (nint)typeBytes);
                Counted mechanism = new((uint)KerberosV5.Length, (nint)kerberos);
                // Requesting the lifetime makes a client's library contact the KDC now.
                return ImportName(out minor, new((nuint)nameBytes.Length, (nint)nameText), nameType.IsEmpty ? null : &type, out name) == 0
                    && AcquireFrom(out minor, name, uint.MaxValue, new(1, (nint)(&mechanism)), usage, new((uint)pairs.Length / 2, (nint)store), out credential, 0, out _) == 0;
            }
        }
        finally
        {
            _ = ReleaseName(out _, ref name);
            Array.ForEach(pairs, Marshal.FreeCoTaskMem);
        }
    }

    private static string Describe(uint status)
    {
        uint context = 0;
        if (DisplayStatus(out _, status, MechanismStatus, 0, ref context, out Sized text) != 0)
        {
            return $"Kerberos error {status}";
        }

        string message = Marshal.PtrToStringUTF8(text.Items, (int)text.Size);
        _ = ReleaseBuffer(out _, ref text);
        return message;
    }

    [LibraryImport("libc", EntryPoint = "setenv", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int SetVariable(string name, string value, int overwrite);

    [LibraryImport(CoreLibrary, EntryPoint = "krb5_init_context")]
    private static partial int InitContext(out nint context);

    [LibraryImport(CoreLibrary, EntryPoint = "krb5_free_context")]
    private static partial void FreeContext(nint context);

    [LibraryImport(CoreLibrary, EntryPoint = "krb5_get_default_realm")]
    private static partial int GetDefaultRealm(nint context, out nint realm);

    [LibraryImport(CoreLibrary, EntryPoint = "krb5_free_default_realm")]
    private static partial void FreeDefaultRealm(nint context, nint realm);

    [LibraryImport(Library, EntryPoint = "krb5_gss_register_acceptor_identity", StringMarshalling = StringMarshalling.Utf8)]
    private static partial uint RegisterAcceptor(string keytab);

    [LibraryImport(Library, EntryPoint = "gss_krb5_ccache_name", StringMarshalling = StringMarshalling.Utf8)]
    private static partial uint SetCacheName(out uint minor, string? name, nint previous);

    [LibraryImport(Library, EntryPoint = "gss_import_name")]
    private static partial uint ImportName(out uint minor, in Sized text, Counted* type, out nint name);

    [LibraryImport(Library, EntryPoint = "gss_acquire_cred_from")]
    private static partial uint AcquireFrom(out uint minor, nint name, uint seconds, in Sized mechanisms, int usage, in Counted store, out nint credential, nint actual, out uint lifetime);

    [LibraryImport(Library, EntryPoint = "gss_accept_sec_context")]
    private static partial uint AcceptContext(
        out uint minor, ref nint context, nint credential, in Sized message, nint bindings, nint client, nint mechanism, out Sized reply, nint flags, nint lifetime, nint delegated);

    [LibraryImport(Library, EntryPoint = "gss_delete_sec_context")]
    private static partial uint DeleteContext(out uint minor, ref nint context, nint farewell);

    [LibraryImport(Library, EntryPoint = "gss_display_status")]
    private static partial uint DisplayStatus(out uint minor, uint status, int type, nint mechanism, ref uint context, out Sized text);

    [LibraryImport(Library, EntryPoint = "gss_release_cred")]
    private static partial uint ReleaseCredential(out uint minor, ref nint credential);

    [LibraryImport(Library, EntryPoint = "gss_release_name")]
    private static partial uint ReleaseName(out uint minor, ref nint name);

    [LibraryImport(Library, EntryPoint = "gss_release_buffer")]
    private static partial uint ReleaseBuffer(out uint minor, ref Sized buffer);

    /// <summary>The layout of gss_buffer_desc and gss_OID_set_desc.</summary>
    private readonly record struct Sized(nuint Size, nint Items);

    /// <summary>The layout of gss_OID_desc and gss_key_value_set_desc.</summary>
    private readonly record struct Counted(uint Count, nint Items);
}
