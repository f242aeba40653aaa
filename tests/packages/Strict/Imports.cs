using Barnabas.Client.Administration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;

namespace Shop;

internal sealed record Imports(AdminOptions Admin, ConsumerOptions Consumer, ProducerOptions Producer);
