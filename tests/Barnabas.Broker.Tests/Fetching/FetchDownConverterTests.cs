using Barnabas.Broker.Fetching;
using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Broker.Tests.Fetching;

public sealed class FetchDownConverterTests
{
    private readonly FetchDownConverter _converter = new(NullLogger<FetchDownConverter>.Instance);
    private readonly FetchedPartition _asked = new(FetchKey.ByName("t", 0));

    [Theory]
    [InlineData(5, ErrorCode.NotLeaderOrFollower)]
    [InlineData(6, ErrorCode.KafkaStorageError)]
    public void Storage_error_is_sent_only_to_clients_that_know_it(short version, ErrorCode expected) =>
        Assert.Equal(expected, _converter.Convert(FetchPartitionResult.Failed(ErrorCode.KafkaStorageError), _asked, version).Error);

    [Fact]
    public void Records_that_cannot_be_read_fail_only_their_partition()
    {
        var result = _converter.Convert(new FetchPartitionResult { Records = new(new UnreadableRegion()) }, _asked, version: 3);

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
