using Gantry.Manager.Features.Requests;
using Gantry.Manager.State;
using Gantry.Model.Ingress;

namespace Gantry.Tests.Manager.Features.Requests;

public sealed class RequestRulesTests
{
    // A phase is SECONDS OLD NEW [NEW OF ANOTHER VISITOR], each count as FAILURES/REQUESTS in a second.
    [Theory]
    [InlineData("a failing canary beside a healthy majority", "8 0/90 10/10", true)]
    [InlineData("a canary that fails after a good hour", "3600 0/9 0/3, 25 0/9 3/3", true)]
    [InlineData("the old task has stopped at once", "3 0/9 0/0, 8 0/0 9/9", true)]
    [InlineData("no traffic", "30 0/0 0/0", false)]
    [InlineData("a few requests", "1 0/5 3/3, 20 0/1 0/0", false)]
    [InlineData("a moment of warming up", "3 0/9 9/9, 9 0/9 0/9", false)]
    [InlineData("the database fails for both", "5 0/99 0/0, 20 9/9 9/9", false)]
    [InlineData("it fails after the old tasks have stopped", "2 0/9 0/1, 4 0/0 0/0, 30 0/0 9/9", false)]
    [InlineData("one visitor provokes errors", "20 0/9 99/99 0/1", false)]
    [InlineData("a third fails", "20 0/9 3/9", false)]
    [InlineData("a third fails", "20 0/9 3/9", true, 0.05)]
    [InlineData("a third fails in both", "20 3/9 4/9", false, 0.05)]
    [InlineData("one visitor provokes errors", "20 0/9 99/99 0/9", false, 0.05)]
    public void An_update_fails_only_for_errors_of_its_own(
        string story,
        string phases,
        bool fails,
        double? limit = null
    )
    {
        var now = DateTimeOffset.UnixEpoch;
        var judge = new RequestJudge(
            limit is { } rate ? new(rate, TimeSpan.FromMinutes(1)) : RequestLimit.Default,
            new(now)
        );

        foreach (var counts in Expand(phases))
            judge.Add(now += TimeSpan.FromSeconds(1), counts[1..], counts[0]);

        Assert.True(fails == judge.Check.Failure is not null, story);
    }

    [Theory]
    [InlineData("6 30/100", true, false)]
    [InlineData("20 1/1", true, false)]
    [InlineData("6 0/100, 2 100/100, 2 0/100", false, false)]
    [InlineData("6 5/100", false, true)]
    [InlineData("6 100/100, 3 0/100", false, true)]
    [InlineData("90 0/0", false, false)]
    public void Only_lasting_errors_are_a_condition_and_only_good_requests_end_it(string phases, bool begins, bool ends)
    {
        List<RequestSample> samples =
        [
            .. Expand(phases)
                .Select(counts =>
                    RequestSample.None with
                    {
                        Failures = counts[0].Failures,
                        Buckets = [counts[0].Requests],
                    }
                ),
        ];

        Assert.Equal(
            (begins, ends),
            (FailingRequestRules.FindFailures(samples) is not null, FailingRequestRules.HasRecovered(samples))
        );
    }

    [Fact]
    public void A_long_step_has_the_percentiles_of_all_its_requests()
    {
        var (series, now) = (new RequestSeries(), DateTimeOffset.UnixEpoch);
        series.Add(now, RequestSample.None with { Buckets = [0, 0, 90, 0, 0, 0] });
        series.Add(now.AddSeconds(10), RequestSample.None with { Failures = 10, Buckets = [0, 0, 0, 0, 0, 10] });

        var point = series.Read(now.AddHours(23), TimeSpan.FromHours(24)).Single().ToPoint();

        Assert.Equal("5 10% 7.8ms / 75ms", $"{point.FormatRate()} {point.FormatErrors()} {point.FormatLatency()}");
    }

    private static IEnumerable<List<RequestCount>> Expand(string phases) =>
        from phase in phases.Split(", ")
        let numbers = Array.ConvertAll(phase.Split(' ', '/'), int.Parse)
        from _ in Enumerable.Range(0, numbers[0])
        select numbers[1..].Chunk(2).Select(pair => new RequestCount(pair[1], pair[0])).ToList();
}
