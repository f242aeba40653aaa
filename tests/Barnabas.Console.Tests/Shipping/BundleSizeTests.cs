using System.IO.Compression;

namespace Barnabas.WebConsole.Tests.Shipping;

public sealed class BundleSizeTests
{
    [Fact]
    public void The_bundle_is_at_most_150_KB_compressed()
    {
        using var packed = new MemoryStream();
        ZipFile.CreateFromDirectory(Path.Combine(Repository.Root, "src", "Barnabas.Console", "Bundle"), packed);
        Assert.InRange(packed.Length, 1, 150_000);
    }
}
