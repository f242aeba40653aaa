using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Cluster;

public sealed partial class ApiVersionsHandler
{
    /// <summary>Creates a handler that reports no level of <c>kraft.version</c>.</summary>
    public ApiVersionsHandler(Func<HandlerTable> handlers, Func<MetadataImage> image)
        : this(handlers, image, static () => 0)
    {
    }
}
