# Fits a polynomial of the given degree to noisy samples of a cubic and tests it on other points.
degree <- as.integer(commandArgs(trailingOnly = TRUE)[1])
cubic <- function(x) x^3 - 2 * x
x <- seq(-2, 2, length.out = 21)
y <- cubic(x) + 0.5 * sin(7 * (1:21)^2)
between <- data.frame(x = head(x, -1) + 0.1)
model <- lm(y ~ poly(x, degree))
rmse <- sqrt(mean((predict(model, between) - cubic(between$x))^2))
cat("rmse:", rmse, "\n")
