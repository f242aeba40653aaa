using System.Security.Cryptography.X509Certificates;
using Barnabas.Testing.Security;

namespace Barnabas.Broker.Tests.Listeners;

/// <summary>An authority, and a directory for its stores that ends with the test.</summary>
internal sealed class StoreFiles : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-stores-").FullName;
    private DateTime _written = DateTime.UtcNow;

    public StoreFiles() => Trust = Write("ca.pem", Authority.Certificate.ExportCertificatePem());

    public TestAuthority Authority { get; } = new("CN=ca");

    public string Trust { get; }

    public string PathOf(string name) => Path.Combine(_directory, name);

    public string Write(string name, X509Certificate2 own) => Write(name, TestAuthority.PemOf(own));

    public string Write(string name, string text)
    {
        File.WriteAllText(PathOf(name), text);
        // Tests are faster than the clock of the file system.
        File.SetLastWriteTimeUtc(PathOf(name), _written = _written.AddSeconds(1));
        return PathOf(name);
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);
}
