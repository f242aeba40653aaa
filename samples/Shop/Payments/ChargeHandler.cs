using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming;
using Barnabas.Client.Outbox;
using Microsoft.EntityFrameworkCore;

namespace Shop.Payments;

public sealed class ChargeHandler(PaymentsDb db, PaymentGateway gateway, KafkaOutbox<string, ShopEvent> outbox) : ISingleRecordHandler<string, OrderPlaced>
{
    public async Task HandleAsync(ConsumerRecord<string, OrderPlaced> record, CancellationToken cancellation)
    {
        // A record can arrive twice. If two instances race past this check, the primary key fails one of them, and its retry ends here.
        OrderPlaced order = record.Value;
        if (await db.Payments.AnyAsync(payment => payment.OrderId == order.OrderId, cancellation))
        {
            return;
        }

        bool isApproved = await gateway.ChargeAsync(idempotencyKey: order.OrderId, order.Amount, cancellation);
        ShopEvent outcome = isApproved ? new PaymentReceived(order.OrderId, order.Item, order.Amount) : new PaymentDeclined(order.OrderId, order.Item);
        db.Payments.Add(new(order.OrderId, order.Amount, isApproved));
        await outbox.AddAsync(db, new(Topics.Payments, record.Key, outcome), cancellation);
        await db.SaveChangesAsync(cancellation);
    }
}
