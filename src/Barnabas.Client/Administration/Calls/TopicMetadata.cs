using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Administration.Calls;

/// <summary>Builds metadata requests that do not auto-create topics. Stateless.</summary>
internal static class TopicMetadata
{
    /// <summary>The first version in which a client can forbid the creation of topics.</summary>
    private const short FirstWithoutCreation = 4;

    /// <summary>Requests these topics, or all topics if the names are null.</summary>
    public static MetadataRequest RequestFor(IEnumerable<string>? names, short version) => new()
    {
        Topics = names is null ? null : [.. names.Select(static name => new MetadataRequest.MetadataRequestTopic { Name = name })],
        AllowAutoTopicCreation = version < FirstWithoutCreation,
    };
}
