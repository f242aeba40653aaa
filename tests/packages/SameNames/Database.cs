using System.Data;

namespace Shop;

public sealed record Database(IsolationLevel Isolation);
