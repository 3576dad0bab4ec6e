using Cloud.Consensus.Node;
using Cloud.Consensus.Ports;
using Cloud.Consensus.Signing;
using Cloud.Duties;
using Cloud.Protocol.Batches;
using Cloud.Protocol.Flashblocks;
using Microsoft.Extensions.DependencyInjection;

namespace Cloud.Batches;

/// <summary>The one way into this project: it registers its parts, and gives them to the core as a port.</summary>
internal sealed class BatchDuties(SiloBatches silo, FlashblockFiller filler, IServiceProvider services) : IBatchDuties
{
    internal static void AddTo(IServiceCollection services, BatchValidator validator)
    {
        services.AddSingleton(validator).AddSingleton<IBatchDuties, BatchDuties>().AddSingleton<FlashblockFiller>()
            .AddSingleton<BatchChecker>().AddSingleton<BatchIntake>().AddSingleton<CertifiedBatches>();
        services.AddLoop<SiloBatches>(DutyKind.Batch, static duty => duty.RunAsync);
    }

    public TransactionRoute OnAccepted(in Address sender) => silo.OnAccepted(in sender);

    public Task<BatchRefusal?> StoreAsync(BatchProposal proposal, Batch batch) =>
        silo.Intake.StoreAsync(proposal, batch);

    public Task TakeAsync(BatchCertificate certificate, Batch? batch) => silo.Certified.TakeAsync(certificate, batch);

    public void Take(Flashblock flashblock, Func<Flashblock, Task> pass) => filler.Take(flashblock, pass);

    public void Take(ListedFlashblock listed, Func<Flashblock, Task> pass) => filler.Take(listed, pass);

    public IBatchMember NewMember(Address self, ISigningLedger ledger, IValidatorSigner key) =>
        new Member(self, silo, New<BatchSigner>(ledger, key), New<BatchProducer>(self, New<BatchCertifier>(ledger)));

    public IListProposer NewProposer(Address self, ISigningLedger ledger, ulong slot) =>
        New<ListProposer>(slot, self, New<BatchCertifier>(ledger), New<ListRecovery>(slot, ledger));

    private T New<T>(params object[] own) => ActivatorUtilities.CreateInstance<T>(services, own);

    private sealed class Member(Address self, SiloBatches silo, BatchSigner signer, BatchProducer producer)
        : IBatchMember
    {
        public void Join() => silo.Join(self, producer);

        public void End() => producer.End();

        public Task<BatchAnswer> SignAsync(BatchProposal proposal) => signer.SignAsync(proposal);
    }
}
