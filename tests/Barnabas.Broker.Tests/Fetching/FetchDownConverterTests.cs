using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchDownConverterTests
{
    [Fact]
    public void Records_that_cannot_be_read_fail_only_their_partition()
    {
        var converter = new FetchDownConverter(NullLogger<FetchDownConverter>.Instance);

        var result = converter.Convert(new FetchPartitionResult { Records = new(new UnreadableRegion()) }, default, version: 3);

        Assert.Equal(ErrorCode.NotLeaderOrFollower, result.Error);
    }

    private sealed class UnreadableRegion : FileRegionSource
    {
        public override SafeFileHandle? Handle => null;

        public override long Position => 0;

        public override int Length => 100;

        public override int Read(int offset, Span<byte> destination) => throw new IOException("Input/output error");

        public override void Dispose()
        {
        }
    }
}
