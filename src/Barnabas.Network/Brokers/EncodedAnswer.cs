using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;

namespace Barnabas.Network.Brokers;

/// <summary>A response that has yet to pass <see cref="BrokerLink.Decode"/>, which takes ownership of its frame.</summary>
internal sealed record EncodedAnswer(ApiKey Key, short Version, ResponseFrame Frame);
