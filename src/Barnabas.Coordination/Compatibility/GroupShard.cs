using Microsoft.Extensions.Logging;

namespace Barnabas.Coordination.Groups;

public sealed partial class GroupShard
{
    public GroupShard(IGroupConfiguration configuration, Random random, ILogger logger)
        : this(configuration, random, new GroupEvents(logger, observer: null))
    {
    }
}
