using System.Reflection;
using System.Runtime.Loader;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Tests.Records;

public sealed class CodecLoadingTests
{
    /// <summary>A broker or client that compresses nothing must not pay for the libraries at its start.</summary>
    [Fact]
    public void Looking_a_codec_up_loads_no_library()
    {
        var context = new WatchedContext();
        Assembly protocol = context.LoadFromAssemblyPath(typeof(Compression).Assembly.Location);
        MethodInfo find = protocol.GetType(typeof(Compression).FullName!)!.GetMethod(nameof(Compression.For))!;
        for (int number = 1; number <= (int)CompressionCodec.Zstd; number++)
        {
            object codec = find.Invoke(null, [Enum.ToObject(find.GetParameters()[0].ParameterType, number), (sbyte)2])!;
            Assert.NotNull(codec.GetType().GetProperty(nameof(ICompressionCodec.Levels))!.GetValue(codec));
        }

        Assert.Contains("System.Runtime", context.Requested);
        Assert.Empty(context.Requested.Intersect(["K4os.Compression.LZ4", "Snappier", "System.IO.Hashing"]));
    }

    private sealed class WatchedContext : AssemblyLoadContext
    {
        public List<string?> Requested { get; } = [];

        protected override Assembly? Load(AssemblyName assemblyName)
        {
            Requested.Add(assemblyName.Name);
            return null;
        }
    }
}
