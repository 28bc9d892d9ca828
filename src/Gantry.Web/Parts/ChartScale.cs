namespace Gantry.Web.Parts;

/// <summary>Chooses the value at the top of a chart.</summary>
public static class ChartScale
{
    private static readonly int[] Steps = [1, 2, 4, 6, 8, 10];

    /// <summary>Returns the next round value whose half is round too. Sizes are shown in binary units, so theirs is a power of two.</summary>
    /// <param name="highest">Greater than 0.</param>
    public static double RoundUp(double highest, bool isBytes)
    {
        if (isBytes)
            return Math.Pow(2, Math.Ceiling(Math.Log2(highest)));

        var unit = Math.Pow(10, Math.Floor(Math.Log10(highest)));
        return unit * Steps.First(step => step >= Math.Round(highest / unit, 6));
    }
}
