using Gantry.Manager.Features.Apps.Requests;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Orchestration.Usage;

namespace Gantry.UnitTests.Manager.Features.Apps.Requests;

public sealed class RequestRulesTests
{
    // A phase is SECONDS, then OLD NEW for each visitor, each count as FAILURES/REQUESTS in a second.
    [Theory]
    [InlineData("a failing canary beside a healthy majority", "8 0/90 10/10", true)]
    [InlineData("a canary that fails after a good hour", "3600 0/9 0/3, 25 0/9 3/3", true)]
    [InlineData("the old task has stopped at once", "3 0/9 0/0, 8 0/0 9/9", true)]
    [InlineData("no traffic", "30 0/0 0/0", false)]
    [InlineData("a few requests", "1 0/5 3/3, 20 0/1 0/0", false)]
    [InlineData("a moment of warming up", "3 0/9 9/9, 9 0/9 0/9", false)]
    [InlineData("the database fails for both", "5 0/99 0/0, 20 9/9 9/9", false)]
    [InlineData("it fails after the old tasks have stopped", "2 0/9 0/1, 4 0/0 0/0, 30 0/0 9/9", false)]
    [InlineData("one visitor provokes errors", "20 99/99 99/99 0/9 0/1", false)]
    [InlineData("that visitor sticks to a new task", "20 0/0 99/99 0/9 0/1", false)]
    [InlineData("the other visitors stick to the old tasks", "20 3/3 3/3 0/30 0/0", false)]
    [InlineData("all come through one proxy, but a monitor is served", "20 0/20 20/20 0/1 0/1", true)]
    [InlineData("a third fails", "20 0/9 3/9", false)]
    [InlineData("a third fails", "20 0/9 3/9", true, 0.05)]
    [InlineData("a third fails in both", "20 3/9 4/9", false, 0.05)]
    [InlineData("one visitor provokes errors", "20 0/0 99/99 0/9 0/9", false, 0.05)]
    public void An_update_fails_only_for_errors_of_its_own(
        string story,
        string phases,
        bool fails,
        double? limit = null
    )
    {
        var checks = Judge(phases, limit is { } rate ? new(rate, TimeSpan.FromMinutes(1)) : RequestLimit.Default);

        Assert.True(fails == checks[^1].Failure is not null, story);
    }

    // From the second phase on, the new tasks get this many requests a second that they do not answer.
    [Theory]
    [InlineData("they hang", "3 0/9 0/0, 61 0/9 0/0", 1, true)]
    [InlineData("they hang after the old tasks have stopped", "3 0/9 0/0, 61 0/0 0/0", 1, true)]
    [InlineData("their errors come slowly", "3 0/9 0/0, 8 0/0 0/0, 6 0/0 9/9", 1, true)]
    [InlineData("they load their program", "3 0/9 0/0, 50 0/9 0/0, 20 0/9 0/9", 1, false)]
    [InlineData("the old tasks answer nothing either", "3 0/0 0/0, 90 0/0 0/0", 1, false)]
    [InlineData("a few visitors have left early", "3 0/9 0/0, 61 0/9 0/0", 0.1, false)]
    public void Tasks_that_answer_nothing_are_judged_too(string story, string phases, double rate, bool fails)
    {
        var checks = Judge(phases, RequestLimit.Default, (round, second) =>
            round with
            {
                Unanswered = second >= 3 && round.NewTotal.Requests == 0 ? (long)Math.Ceiling((second - 2) * rate) : 0,
            }
        );

        Assert.True(fails == checks[^1].Failure is not null, story);
    }

    [Theory]
    [InlineData("no errors", "30 0/9 0/9", false, 0)]
    [InlineData("one error", "1 0/5 1/1, 30 0/5 0/0", false, 10)]
    [InlineData(
        "errors of a rarely visited service",
        "1 0/5 1/1, 7 0/1 0/0, 1 0/1 1/1, 7 0/1 0/0, 1 0/1 1/1, 30 0/1 0/0",
        false,
        26
    )]
    [InlineData("errors that may have another cause", "60 0/0 20/20", false, 10)]
    [InlineData("a node that sends no counts", "30 0/9 0/9", true, 10)]
    public void An_update_is_held_only_while_evidence_arrives(
        string story,
        string phases,
        bool isIncomplete,
        int seconds
    )
    {
        var checks = Judge(phases, RequestLimit.Default, (round, _) => round with { IsIncomplete = isIncomplete });

        var held = checks.Where((check, second) => check.HoldsUntil > DateTimeOffset.UnixEpoch.AddSeconds(second));
        Assert.Equal((story, seconds), (story, held.Count()));
    }

    [Fact]
    public void Lasting_errors_begin_after_the_last_good_sample()
    {
        var samples = ToSamples("2 9/9, 3 0/9, 1 0/0, 2 9/9, 1 0/0, 4 9/9");

        Assert.Equal(samples[6], FailingRequestRules.FindStart(samples));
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
        var samples = ToSamples(phases);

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

    [Fact]
    public void A_late_report_does_not_show_as_a_step_without_requests()
    {
        var (series, now) = (new RequestSeries(), DateTimeOffset.UnixEpoch);
        var busy = RequestSample.None with { Buckets = [50] };
        foreach (var sample in (RequestSample?[])[busy, null, busy, RequestSample.None, busy, null, null])
            series.Add(now += TimeSpan.FromSeconds(10), sample);

        var rates = series.Read(now, TimeSpan.FromHours(1)).Select(sample => sample.ToPoint().RequestsPerSecond);

        Assert.Equal([5, 5, 0, 5, 0], rates);
    }

    /// <returns>The check after each second.</returns>
    private static List<RequestCheck> Judge(
        string phases,
        RequestLimit limit,
        Func<RequestRound, int, RequestRound>? change = null
    )
    {
        var judge = new RequestJudge(limit, new(DateTimeOffset.UnixEpoch));
        List<RequestCheck> checks = [];
        foreach (var (second, counts) in Expand(phases).Index())
        {
            var visitors = counts.Chunk(2).ToList();
            var round = new RequestRound(
                DateTimeOffset.UnixEpoch.AddSeconds(second),
                visitors.ConvertAll(pair => pair[1]),
                visitors.ConvertAll(pair => pair[0])
            );
            judge.Add(change?.Invoke(round, second) ?? round);
            checks.Add(judge.Check);
        }

        return checks;
    }

    private static List<RequestSample> ToSamples(string phases) =>
        [
            .. Expand(phases)
                .Select(
                    (counts, index) =>
                        new RequestSample(
                            DateTimeOffset.UnixEpoch.AddSeconds(10 * index),
                            TimeSpan.FromSeconds(10),
                            counts[0].Failures,
                            [counts[0].Requests]
                        )
                ),
        ];

    private static IEnumerable<List<RequestCount>> Expand(string phases) =>
        from phase in phases.Split(", ")
        let numbers = Array.ConvertAll(phase.Split(' ', '/'), int.Parse)
        from _ in Enumerable.Range(0, numbers[0])
        select numbers[1..].Chunk(2).Select(pair => new RequestCount(pair[1], pair[0])).ToList();
}
