using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox;

namespace Shop.Payments;

public sealed class ChargeHandler(PaymentsDb db, PaymentGateway gateway, KafkaOutbox<string, ShopEvent> outbox, Team team)
    : ISingleRecordHandler<string, OrderPlaced>
{
    public async Task HandleAsync(ConsumerRecord<string, OrderPlaced> record, CancellationToken cancellation)
    {
        // The provider is outside the transaction, so it may be called twice for an order.
        OrderPlaced order = record.Value;
        bool isApproved = await gateway.ChargeAsync(idempotencyKey: order.OrderId, order.Amount, cancellation);
        ShopEvent outcome = isApproved ? new PaymentReceived(order.OrderId, order.Item, order.Amount) : new PaymentDeclined(order.OrderId, order.Item);

        // The inbox saves both, and does so once for each record.
        db.Payments.Add(new Payment(Guid.CreateVersion7(), order.OrderId, order.Amount, isApproved));
        await outbox.AddAsync(db, outcome.To(team.Name(Topics.Payments), record.Key), cancellation);
    }
}
