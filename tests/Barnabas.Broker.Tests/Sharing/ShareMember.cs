using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Sharing;

/// <summary>The requests of one share consumer, with its session's epochs.</summary>
internal sealed class ShareMember(
    string group,
    string id,
    Guid topicId,
    Func<ShareFetchRequest, Task<ShareFetchResponse>> fetch,
    Func<ShareAcknowledgeRequest, Task<ShareAcknowledgeResponse>> acknowledge)
{
    public const int LongPollMs = 3_600_000;

    public static readonly TimeSpan Bound = TimeSpan.FromSeconds(30);

    public int Epoch { get; set; }

    /// <summary>Describes acquired records as <c>first-last#count</c>, or names the error.</summary>
    public static string Describe(ShareFetchResponse response) => response.ErrorCode != ErrorCode.None
        ? response.ErrorCode.ToString()
        : string.Join(' ', response.Responses.SelectMany(static topic => topic.Partitions).SelectMany(static partition => partition.ErrorCode != ErrorCode.None
            ? [partition.ErrorCode.ToString()]
            : partition.AcquiredRecords.Select(static range => $"{range.FirstOffset}-{range.LastOffset}#{range.DeliveryCount}")));

    /// <summary>The base offsets of the batches in a response that has come over a connection or been copied.</summary>
    public static List<long> BatchesIn(RecordData records)
    {
        byte[] bytes = records.Source is null ? records.Memory.ToArray() : new byte[records.Length];
        (records.Source as FileRegionSource)?.Read(0, bytes);
        List<long> offsets = [];
        for (int position = 0; position < bytes.Length; position += new RecordBatchHeader(bytes.AsSpan(position)).SizeInBytes)
        {
            offsets.Add(new RecordBatchHeader(bytes.AsSpan(position)).BaseOffset);
            Assert.InRange(new RecordBatchHeader(bytes.AsSpan(position)).SizeInBytes, 1, bytes.Length - position);
        }

        return offsets;
    }

    public Task<ShareFetchResponse> SendAsync(Action<ShareFetchRequest>? change = null)
    {
        var request = new ShareFetchRequest
        {
            GroupId = group,
            MemberId = id,
            ShareSessionEpoch = Epoch,
            MinBytes = 1,
            MaxRecords = 500,
            BatchSize = 500,
            Topics = Epoch == 0 ? [new() { TopicId = topicId, Partitions = [new()] }] : [],
        };
        Epoch++;
        change?.Invoke(request);
        return fetch(request).WaitAsync(Bound);
    }

    /// <summary>With a number of records, it fetches in the mode <c>record_limit</c>.</summary>
    public async Task<string> FetchAsync(int? exactly = null, int waitMs = 0) => Describe(await SendAsync(request =>
        (request.MaxWaitMs, request.MaxRecords, request.ShareAcquireMode) = (waitMs, exactly ?? 500, (sbyte)(exactly is null ? 0 : 1))));

    public Task<string> PollAsync(int? exactly = null) => FetchAsync(exactly, LongPollMs);

    public Task<ShareAcknowledgeResponse> SendAsync(long first, long last, List<sbyte> types, Action<ShareAcknowledgeRequest>? change = null)
    {
        ShareAcknowledgeRequest.AcknowledgementBatch batch = new() { FirstOffset = first, LastOffset = last, AcknowledgeTypes = types };
        var request = new ShareAcknowledgeRequest
        {
            GroupId = group,
            MemberId = id,
            ShareSessionEpoch = Epoch++,
            IsRenewAck = types.Contains((sbyte)AcknowledgeType.Renew),
            Topics = [new() { TopicId = topicId, Partitions = [new() { AcknowledgementBatches = [batch] }] }],
        };
        change?.Invoke(request);
        return acknowledge(request).WaitAsync(Bound);
    }

    public async Task<ErrorCode> AcknowledgeAsync(long first, long last, params AcknowledgeType[] types) =>
        ErrorOf(await SendAsync(first, last, [.. types.Select(static type => (sbyte)type)]));

    public static ErrorCode ErrorOf(ShareAcknowledgeResponse response) =>
        response.ErrorCode != ErrorCode.None ? response.ErrorCode : Assert.Single(Assert.Single(response.Responses).Partitions).ErrorCode;

    public async Task CloseAsync() => Assert.Equal("", Describe(await SendAsync(static request => request.ShareSessionEpoch = -1)));
}
