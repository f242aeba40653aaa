using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Barnabas.Tests;

/// <summary>A TLS Secret as Kubernetes mounts it: each file is a link through <c>..data</c>, which is swapped.</summary>
public sealed class MountedSecret : IDisposable
{
    private readonly TemporaryDirectory _directory = new();
    private int _version;

    public Dictionary<string, string> Settings => new()
    {
        ["ssl.key.location"] = PathOf("tls.key"),
        ["ssl.certificate.location"] = PathOf("tls.crt"),
        ["ssl.truststore.location"] = PathOf("ca.crt"),
    };

    /// <summary>What cert-manager writes, which by default is a key in OpenSSL's traditional form.</summary>
    public static Dictionary<string, string> FilesOf(X509Certificate2 own, params X509Certificate2[] trusted)
    {
        using ECDsa key = own.GetECDsaPrivateKey()!;
        return new()
        {
            ["tls.key"] = key.ExportECPrivateKeyPem(),
            ["tls.crt"] = own.ExportCertificatePem(),
            ["ca.crt"] = string.Join('\n', trusted.Select(static authority => authority.ExportCertificatePem())),
        };
    }

    public string PathOf(string name) => Path.Combine(_directory.Path, name);

    public void Swap(X509Certificate2 own, params X509Certificate2[] trusted) => Swap(FilesOf(own, trusted));

    public void Swap(Dictionary<string, string> files)
    {
        string version = $"..{++_version}";
        Directory.CreateDirectory(PathOf(version));
        foreach ((string name, string text) in files)
        {
            File.WriteAllText(PathOf($"{version}/{name}"), text);
            // Tests are faster than the clock of the file system.
            File.SetLastWriteTimeUtc(PathOf($"{version}/{name}"), DateTime.UnixEpoch.AddDays(_version));
            if (_version == 1)
            {
                File.CreateSymbolicLink(PathOf(name), Path.Combine("..data", name));
            }
        }

        if (_version > 1)
        {
            Directory.Delete(PathOf("..data"));
        }

        Directory.CreateSymbolicLink(PathOf("..data"), version);
    }

    public void Dispose() => _directory.Dispose();
}
