using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile;
using Gantry.Orchestration.Reconcile.Services;
using Gantry.Store;
using SampleObjects = Gantry.UnitTests.Store.SampleObjects;

namespace Gantry.UnitTests.Orchestration.Reconcile;

/// <summary>Which changes make a job that has succeeded run again.</summary>
public sealed class JobRepetitionTests
{
    private readonly SampleObjects _samples = new();
    private readonly Transaction _tx = SampleObjects.Draft(100_000);

    public static TheoryData<Func<ContainerSpec, ContainerSpec>, int> Changes =>
        new()
        {
            { c => c, 1 },
            { c => c with { Secrets = [c.Secrets[0] with { Version = 2 }] }, 1 },
            { c => c with { Secrets = [c.Secrets[0] with { Source = "other" }] }, 2 },
            { c => c with { Configs = [c.Configs[0] with { Version = 2 }] }, 2 },
            { c => c with { Command = ["migrate"] }, 2 },
        };

    [Theory]
    [MemberData(nameof(Changes))]
    public void A_job_runs_again_when_a_change_affects_what_it_does(Func<ContainerSpec, ContainerSpec> change, int runs)
    {
        var container = new ContainerSpec("job:1")
        {
            Secrets = [new SecretOrConfigMount("password", "/run/secrets/p") { Version = 1 }],
            Configs = [new SecretOrConfigMount("script", "/s") { Version = 1 }],
        };
        var service = Deploy(_samples.Service("job"), container);
        var run = Assert.Single(_tx.State.GetRuns(service.Id));
        _tx.Put(run with { State = JobRunState.Succeeded, FinishedAt = SampleObjects.Time });

        Deploy(service, change(container));

        Assert.Equal(runs, _tx.State.GetRuns(service.Id).Count());
    }

    private Service Deploy(Service service, ContainerSpec container)
    {
        var deployed = _tx.PutRevised(
            service with
            {
                FileSpec = new ServiceSpec("job", container, ServiceMode.ReplicatedJob),
            },
            SampleObjects.Time
        );
        ServiceReconciler.Apply(new ReconcileContext(_tx, SampleObjects.Time, _samples.Ids, _ => []), service.Id);
        return deployed;
    }
}
